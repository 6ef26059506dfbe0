#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "proa/port/fsm.hpp"

namespace proa::sim {

/// What the state machine does with a command in a draft. The byte after the attempt says it.
enum class DraftOrder : std::uint8_t {
  none,        ///< the command is not marked
  replace,     ///< by a command that holds what the draft has seen
  end_round,   ///< the same, and later commands wait
  keep,        ///< it stays as it is
  exceed,      ///< the replacement is too large
  is_drafted,  ///< such a replacement
};

inline constexpr std::size_t kCommandBytesMax = 64 << 10;  ///< so a command over the limit is cheap

SharedBytes with_order(ByteView command, DraftOrder order);
bool is_marked(ByteView command);
/// Carries out the order of `round[position]`, which will get the state `chain`. False: the round
/// ends after it.
bool draft_one(std::span<const Committed> round, std::size_t position, std::uint64_t chain,
               Drafts& drafts);
/// What differs from the draft of a command that is applied to the state `chain`.
std::optional<std::string> difference_from_draft(const Committed& entry, std::uint64_t chain);

}  // namespace proa::sim
