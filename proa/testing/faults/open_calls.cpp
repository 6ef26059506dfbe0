#include "proa/testing/faults/open_calls.hpp"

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
  follow({.at = at, .what = to_string(change)}, call(*cluster_.raft(at), change),
         [&checker, number, answered = std::move(answered)](const Result<LogIndex>& result) {
           checker.answered(number, result);
           answered(result);
         });
}

void OpenCalls::server_crashed(std::size_t server) {
  std::erase_if(open_, [&](const auto& open) { return open.second.call.at == server; });
}

std::string OpenCalls::describe() const {
  std::string text;
  for (const auto& [number, open] : open_) {
    text += "\n  " + open.call.what + ", called on " + cluster_.server(open.call.at).id.value +
            " at " + proa::to_string(open.since.since_start);
  }
  return text;
}

}  // namespace proa::testing
