#include "proa/testing/faults/open_calls.hpp"

#include <algorithm>

namespace proa::testing {
namespace {

Future<LogIndex> call(Raft& raft, const Change& change) {
  using enum Change::Kind;
  if (change.kind == add_voter) return raft.add_voter(change.server, change.based_on);
  if (change.kind == add_nonvoter) return raft.add_nonvoter(change.server, change.based_on);
  if (change.kind == demote_voter) return raft.demote_voter(change.server.id, change.based_on);
  return raft.remove_server(change.server.id, change.based_on);
}

}  // namespace

void OpenCalls::change(std::size_t at, const Change& change,
                       std::function<void(const Result<LogIndex>&)> answered) {
  ChangeChecker& checker = cluster_.invariants().changes();
  const std::size_t number = checker.called(at, cluster_.incarnation(at), change);
  Call open{.at = at, .what = to_string(change)};
  if (change.kind == Change::Kind::add_voter) open.new_voter = change.server.id;
  follow(std::move(open), call(*cluster_.raft(at), change),
         [&checker, number, answered = std::move(answered)](const Result<LogIndex>& result) {
           checker.answered(number, result);
           answered(result);
         });
}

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
