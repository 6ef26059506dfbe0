#include "proa/testing/faults/open_calls.hpp"

#include <algorithm>

namespace proa::testing {

void OpenCalls::server_crashed(std::size_t server) {
  std::erase_if(open_, [&](const auto& open) { return open.second.call.at == server; });
}

std::size_t OpenCalls::count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      open_, [this](const auto& open) { return must_be_answered(open.second.call); }));
}

std::string OpenCalls::describe() const {
  std::string text;
  for (const auto& [number, open] : open_) {
    if (!must_be_answered(open.call)) continue;
    text += "\n  " + open.call.what + ", called on " + cluster_.server(open.call.at).id.value +
            " at " + proa::to_string(open.since.since_start);
  }
  return text;
}

/// add_voter waits until the new voter answers, or until a majority answers without it. A server
/// whose machine was replaced never answers.
bool OpenCalls::must_be_answered(const Call& call) const {
  if (!call.new_voter || cluster_.number_of(*call.new_voter)) return true;
  const Configuration& latest = cluster_.invariants().shadow(call.at).latest;
  const auto answering = std::ranges::count_if(latest.servers, [&](const Server& member) {
    return latest.has_vote(member.id) && cluster_.number_of(member.id);
  });
  return 2 * static_cast<std::size_t>(answering) > latest.voters() + 1;
}

}  // namespace proa::testing
