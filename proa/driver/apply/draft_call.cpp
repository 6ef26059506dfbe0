#include "proa/driver/apply/draft_call.hpp"

#include <algorithm>

#include "proa/base/assert.hpp"

namespace proa::driver {

void DraftCall::run(Fsm& fsm) {
  std::vector<Committed> round;
  round.reserve(commands_.size());
  for (const Command& command : commands_) {
    round.push_back({.index = command.index,
                     .term = first_.term,
                     .appended_at = time_,
                     .command = command.data,
                     .extensions = command.extensions});
  }
  fsm.draft(round, *this);
}

void DraftCall::replace(std::size_t position, SharedBytes command) {
  PROA_ASSERT(position < commands_.size());
  commands_[position].replacement = std::move(command);
}

void DraftCall::end_before(std::size_t position) {
  PROA_ASSERT(0 < position && position <= commands_.size());
  const LogIndex end = next(commands_[position - 1].index);
  entries_max_ = std::min<std::size_t>(entries_max_, end.value - first_.index.value);
}

}  // namespace proa::driver
