#include "tests/sim/drafted_commands.hpp"

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

namespace proa::sim {
namespace {

constexpr std::size_t kOrderAt = sizeof(std::uint64_t);

/// Follows the order in a replacement.
struct SeenInDraft {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::int64_t seconds = 0;
  std::uint64_t nanoseconds = 0;
  std::uint64_t chain = 0;
};

SeenInDraft seen_with(const Committed& entry, std::uint64_t chain) {
  return {.index = entry.index.value,
          .term = entry.term.value,
          .seconds = entry.appended_at.unix_seconds,
          .nanoseconds = entry.appended_at.nanoseconds,
          .chain = chain};
}

DraftOrder order_in(ByteView command) {
  return command.size() > kOrderAt ? static_cast<DraftOrder>(command[kOrderAt]) : DraftOrder::none;
}

std::vector<std::byte> ordered_copy(ByteView command, DraftOrder order, std::size_t bytes_min) {
  std::vector<std::byte> copy(std::max(command.size(), bytes_min));
  std::ranges::copy(command, copy.begin());
  copy[kOrderAt] = static_cast<std::byte>(order);
  return copy;
}

}  // namespace

SharedBytes with_order(ByteView command, DraftOrder order) {
  return SharedBytes::take(ordered_copy(command, order, kOrderAt + 1));
}

bool is_marked(ByteView command) {
  return DraftOrder::none < order_in(command) && order_in(command) < DraftOrder::is_drafted;
}

bool draft_one(std::span<const Committed> round, std::size_t position, std::uint64_t chain,
               Drafts& drafts) {
  const Committed& entry = round[position];
  const DraftOrder order = order_in(entry.command);
  if (!is_marked(entry.command) || order == DraftOrder::keep) return true;
  const SeenInDraft seen = seen_with(entry, chain);
  const std::size_t bytes =
      1 + (order == DraftOrder::exceed ? kCommandBytesMax : kOrderAt + sizeof seen);
  std::vector<std::byte> replacement = ordered_copy(entry.command, DraftOrder::is_drafted, bytes);
  std::memcpy(&replacement[kOrderAt + 1], &seen, sizeof seen);
  drafts.replace(position, SharedBytes::take(std::move(replacement)));
  if (order == DraftOrder::end_round) drafts.end_before(position + 1);
  return order != DraftOrder::end_round;
}

std::optional<std::string> difference_from_draft(const Committed& entry, std::uint64_t chain) {
  const DraftOrder order = order_in(entry.command);
  if (is_marked(entry.command) && order != DraftOrder::keep) return "lacks its replacement";
  if (order != DraftOrder::is_drafted) return std::nullopt;
  if (entry.command.size() > kCommandBytesMax) return "is above the limit";
  SeenInDraft drafted;
  std::memcpy(&drafted, &entry.command[kOrderAt + 1], sizeof drafted);
  const SeenInDraft now = seen_with(entry, chain);
  if (drafted.index != now.index || drafted.term != now.term)
    return "has another place than drafted";
  if (drafted.seconds != now.seconds || drafted.nanoseconds != now.nanoseconds)
    return "has another time than drafted";
  if (drafted.chain != now.chain) return "was drafted on another state";
  return std::nullopt;
}

}  // namespace proa::sim
