#include "proa/testing/check/draft_checker.hpp"

#include "proa/testing/check/shadow.hpp"

namespace proa::testing {
namespace {

std::uint64_t hash_of_command(ByteView command) {
  StateHash hash;
  hash.add(command);
  return hash.value();
}

}  // namespace

void DraftChecker::asked(ByteView command, bool is_marked) {
  commands_[hash_of_command(command)].may_lack_draft = !is_marked;
}

void DraftChecker::drafted(const Draft& draft) {
  const Committed& entry = draft.entry;
  commands_[hash_of_command(entry.command)].places[{.term = entry.term, .index = entry.index}] = {
      .time = entry.appended_at, .unapplied = draft.unapplied};
}

const DraftChecker::Known* DraftChecker::known(ByteView command) const {
  const auto found = commands_.find(hash_of_command(command));
  return found == commands_.end() || found->second.may_lack_draft ? nullptr : &found->second;
}

std::optional<std::string> DraftChecker::check(
    const Committed& entry, const std::function<bool(LogIndex)>& is_command) const {
  const Known* command = known(entry.command);
  if (command == nullptr) return std::nullopt;
  const LogPosition position{.term = entry.term, .index = entry.index};
  const std::string name = "the command at " + to_string(position);
  const auto found = command->places.find(position);
  if (found == command->places.end()) return name + " was not drafted for that index and term";
  const auto& [time, unapplied] = found->second;
  if (time != entry.appended_at) return name + " has another time than in its draft";
  for (LogIndex index = unapplied.first; index <= unapplied.last; index = next(index)) {
    if (is_command(index))
      return name + " was drafted before the command at " + to_string(index) + " was applied";
  }
  return std::nullopt;
}

}  // namespace proa::testing
