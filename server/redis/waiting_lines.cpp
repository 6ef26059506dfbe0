#include "server/redis/waiting_lines.hpp"

#include <algorithm>
#include <ranges>

namespace proa::server {

void WaitingLines::join(Member& member, std::uint8_t database, std::span<const std::string> keys,
                        const std::string& kind) {
  for (const std::string& name : keys) {
    auto& [key, lines] = *databases_[database].try_emplace(name).first;
    auto& [its_kind, line] = *lines.try_emplace(kind).first;
    line.database = database;
    line.key = &key;
    line.kind = &its_kind;
    if (line.members.emplace(member.arrival, &member).second) member.lines.push_back(&line);
  }
}

void WaitingLines::rest(Member& member) {
  end_turn(member, /*has_found_nothing=*/true);
  if (std::exchange(member.has_missed_change, false)) return wake_(member.client, Cause::change);
  member.is_resting = true;
  for (Line* const line : member.lines)
    begin_round(*line);
}

bool WaitingLines::give_way(Member& member) {
  const auto has_earlier = [&](const Line* line) {
    return line->members.begin()->second != &member;
  };
  if (member.woken_by != nullptr || std::ranges::none_of(member.lines, has_earlier)) return false;
  for (Line* const line : member.lines)
    line->cause = std::max(line->cause, Cause::passed_on);
  rest(member);
  return true;
}

void WaitingLines::leave(Member& member) {
  end_turn(member, /*has_found_nothing=*/false);
  for (Line* const line : std::exchange(member.lines, {})) {
    line->members.erase(member.arrival);
    line->members.empty() ? erase(*line) : begin_round(*line);
  }
}

void WaitingLines::on_events(const kv::Events& events) {
  std::vector<Line*> changed;
  const auto mark = [&changed](LinesOfKey& lines) {
    for (Line& line : std::views::values(lines))
      if (std::exchange(line.cause, Cause::change) != Cause::change) changed.push_back(&line);
  };
  for (const kv::Events::Change& change : events.changes) {
    Keys& keys = databases_[change.database];
    if (const auto found = keys.find(change.key); found != keys.end()) mark(found->second);
  }
  if (events.replaces_keys || events.has_gap)
    std::ranges::for_each(databases_ | std::views::join | std::views::values, mark);
  for (Line* const line : changed)
    line->kind->empty() ? wake_all(*line) : begin_round(*line);
}

void WaitingLines::end_turn(Member& member, bool has_found_nothing) {
  Line* const line = std::exchange(member.woken_by, nullptr);
  if (line == nullptr) return;
  line->was_empty = line->was_empty || has_found_nothing;
  if (!has_found_nothing) ++line->served;
  if (--line->awake == 0 && !line->was_empty) line->cause = std::max(line->cause, Cause::passed_on);
}

/// If no member rests, the cause stays until one does.
void WaitingLines::begin_round(Line& line) {
  if (line.cause == Cause::none || line.awake > 0) return;
  const std::size_t width = std::max<std::size_t>(line.served * (line.was_empty ? 1 : 2), 1);
  for (Member* const member : std::views::values(line.members)) {
    if (!std::exchange(member->is_resting, false)) continue;
    member->woken_by = &line;
    wake_(member->client, line.cause);
    if (++line.awake == width) break;
  }
  if (line.awake == 0) return;
  line.cause = Cause::none;
  line.served = 0;
  line.was_empty = false;
}

void WaitingLines::wake_all(Line& line) {
  line.cause = Cause::none;
  for (Member* const member : std::views::values(line.members)) {
    member->has_missed_change = !std::exchange(member->is_resting, false);
    if (!member->has_missed_change) wake_(member->client, Cause::change);
  }
}

void WaitingLines::erase(const Line& line) {
  Keys& keys = databases_[line.database];
  const auto lines = keys.find(*line.key);
  lines->second.erase(lines->second.find(*line.kind));
  if (lines->second.empty()) keys.erase(lines);
}

}  // namespace proa::server
