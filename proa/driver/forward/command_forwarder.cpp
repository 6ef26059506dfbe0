#include "proa/driver/forward/command_forwarder.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/driver/turn/errors.hpp"

namespace proa::driver {
namespace {

Error no_leader_error() {
  return refusal(Errc::not_leader,
                 "no leader is known; a majority of the servers must run and reach each other");
}

Error overtaken_error(const std::optional<Server>& leader) {
  return {.code = Errc::not_leader,
          .outcome = Outcome::not_executed,
          .leader = leader,
          .detail = "the leader changed, and a later command of this client was executed first"};
}

Error replaced_error(const std::optional<Server>& leader) {
  return {.code = Errc::leadership_lost,
          .outcome = Outcome::not_executed,
          .leader = leader,
          .detail =
              "the leader changed before the command was committed, and the next one does "
              "not have it"};
}

Error lost_response_error(LogIndex index) {
  return {.code = Errc::leadership_lost,
          .outcome = Outcome::unknown,
          .detail = "the command is entry " + to_string(index) +
                    ", but this server has passed it by a snapshot or under another leader; it may "
                    "have been executed"};
}

}  // namespace

CommandForwarder::CommandForwarder(CommandForwarderParts parts, Surroundings around)
    : parts_(std::move(parts)),
      around_(around),
      last_refusal_(no_leader_error()),
      timer_(parts_.runtime, [this] { around_.turn.request_turn(); }) {}

// ---- Commands that no leader has taken ----

void CommandForwarder::route(std::vector<Proposal>& proposals) {
  const bool leads = around_.core.leads();
  if (leads ? queue_.idle() : proposals.empty()) return;
  if (leads && !leads_) queue_.begin_attempt();
  const Instant now = parts_.runtime->now();
  std::vector<Proposal> own;
  for (Proposal& proposal : proposals) {
    if (proposal.is_forwarded) {
      own.push_back(std::move(proposal));
    } else {
      add(std::move(proposal), now);
    }
  }
  if (leads) {
    for (CommandQueue::Command& command : take_ready(now)) {
      bytes_ -= command.proposal.bytes();
      queue_.ended(command, true);
      own.push_back(std::move(command.proposal));
    }
  }
  // The inbox uses the memory of `proposals` again.
  proposals.assign(std::move_iterator{own.begin()}, std::move_iterator{own.end()});
}

void CommandForwarder::add(Proposal proposal, Instant now) {
  const std::size_t bytes = proposal.bytes();
  if (open() >= parts_.requests_max ||
      bytes > parts_.bytes_max - std::min(bytes_, parts_.bytes_max)) {
    return fail(std::move(proposal.waiter),
                busy_error("too many commands wait for the leader (Config::inbox_requests_max, "
                           "inbox_bytes_max); try again later"));
  }
  bytes_ += bytes;
  queue_.add(std::move(proposal), now + parts_.leader_wait);
}

bool CommandForwarder::take_refused(Proposal& proposal, const Error& why) {
  const bool may_pass =
      why.code == Errc::not_leader || why.code == Errc::leadership_transfer_in_progress;
  if (!may_pass || proposal.is_forwarded) return false;
  pause(why);
  add(std::move(proposal), parts_.runtime->now());
  return true;
}

void CommandForwarder::pause(Error why) {
  last_refusal_ = std::move(why);
  pause_until_ = parts_.runtime->now() + kForwardPause;
  queue_.begin_attempt();
}

std::vector<CommandQueue::Command> CommandForwarder::take_ready(Instant now) {
  const bool has_leader = leader_ || around_.core.leads();
  CommandQueue::Ready ready = queue_.take_ready(has_leader && pause_until_ <= now);
  for (Proposal& proposal : ready.overtaken) {
    bytes_ -= proposal.bytes();
    fail(std::move(proposal.waiter), overtaken_error(leader_));
  }
  const auto given_up = [](const CommandQueue::Command& command) {
    return is_given_up(command.proposal.waiter);
  };
  for (const CommandQueue::Command& command : ready.to_send) {
    if (!given_up(command)) continue;
    bytes_ -= command.proposal.bytes();
    queue_.ended(command, false);
  }
  std::erase_if(ready.to_send, given_up);
  return std::move(ready.to_send);
}

void CommandForwarder::send() {
  const Instant now = parts_.runtime->now();
  fail_overdue(now);
  const bool leads = around_.core.leads();
  if (!leads) {
    for (CommandQueue::Command& command : take_ready(now))
      send_command(std::move(command), now);
  }
  if (queue_.waiting() > 0) {
    timer_.arm(queue_.deadline());
    if ((leads || leader_) && now < pause_until_) timer_.arm(pause_until_);
  }
  if (!leader_ && !leads_ && !placed_.empty()) timer_.arm(placed_.begin()->second.deadline);
}

void CommandForwarder::send_command(CommandQueue::Command command, Instant now) {
  set_held(command.proposal.waiter, false);
  const Proposal& proposal = command.proposal;
  const std::uint64_t number = ++last_number_;
  const ForwardedCommand request{.term = term_,
                                 .number = number,
                                 .kind = proposal.kind,
                                 .data = proposal.data,
                                 .extensions = proposal.extensions,
                                 .draft_timeout = parts_.draft_timeout};
  const Duration limit = std::max(proposal.deadline - now, kAnswerWaitMin);
  const bool wants_response = std::holds_alternative<Promise<Applied>>(proposal.waiter);
  Sent sent{.command = std::move(command), .after = end_of_leader_, .leader = shared_leader_};
  if (parts_.leader_responds && wants_response) {
    unanswered_.emplace_hint(unanswered_.end(), number, std::move(sent));
    return around_.leader.apply(request, lifetime_.guard([this, number](Result<Applied> applied) {
      on_response(number, std::move(applied));
    }));
  }
  if (std::exchange(sent_term_, term_) != term_) first_in_term_ = number;
  unplaced_.emplace_hint(unplaced_.end(), number, std::move(sent));
  around_.leader.propose(request, limit, lifetime_.guard([this, number](Result<LogPosition> place) {
    on_place(number, std::move(place));
  }));
}

void CommandForwarder::on_response(std::uint64_t number, Result<Applied> applied) {
  std::optional<Waiter> waiter = settle(unanswered_, number, applied ? nullptr : &applied.error());
  if (!waiter) return;
  around_.turn.complete_at_turn_end(std::move(std::get<Promise<Applied>>(*waiter)),
                                    std::move(applied));
}

void CommandForwarder::on_place(std::uint64_t number, Result<LogPosition> place) {
  const Instant deadline = unplaced_.at(number).command.proposal.deadline;
  std::optional<Waiter> waiter = settle(unplaced_, number, place ? nullptr : &place.error());
  if (!waiter) return;
  if (place->term < committed_term_) committed_term_ = {};  // so that fail_replaced looks again
  placed_.emplace_hint(
      placed_.end(), place->index,
      Placed{.term = place->term, .waiter = std::move(*waiter), .deadline = deadline});
}

/// The leader has answered. Returns the caller if it has taken the command.
std::optional<Waiter> CommandForwarder::settle(AllSent& all, std::uint64_t number,
                                               const Error* why) {
  auto found = all.extract(number);
  PROA_ASSERT(!found.empty());
  Sent& sent = found.mapped();
  around_.turn.request_turn();
  if (why != nullptr && may_be_taken_later(*why) && !sent.is_unwanted) {
    const bool is_of_earlier_leader = sent.leader != shared_leader_;
    is_of_earlier_leader ? queue_.begin_attempt() : pause(*why);
    set_held(sent.command.proposal.waiter, true);
    queue_.refused(std::move(sent.command));
    return std::nullopt;
  }
  bytes_ -= sent.command.proposal.bytes();
  queue_.ended(sent.command, why == nullptr || why->outcome == Outcome::unknown);
  if (why == nullptr) return std::move(sent.command.proposal.waiter);
  fail(std::move(sent.command.proposal.waiter),
       forwarding_error(*why, *sent.leader, parts_.leader_wait));
  return std::nullopt;
}

// ---- Commands in the log of a leader ----

void CommandForwarder::follow(const core::View& view, LogIndex started) {
  follow_leader(view);
  const LogIndex until = std::min(view.commit_index, started + parts_.apply_entries_max);
  while (!placed_.empty() && placed_.begin()->first <= until)
    await_entry(placed_.extract(placed_.begin()), started);
  const bool has_begun_to_lead = !leads_ && view.role == core::Role::leader;
  leads_ = view.role == core::Role::leader;
  if (has_begun_to_lead) await_own_entries();
  fail_replaced(view);
}

void CommandForwarder::follow_leader(const core::View& view) {
  const bool is_other = view.role != core::Role::leader && view.leader.has_value();
  const bool is_known = is_other && leader_ && term_ == view.term;
  // A log that ends in the leader's term ends with an entry of the leader.
  end_of_leader_ = view.last_log.term == view.term ? view.last_log.index : view.commit_index;
  if (is_known || (!is_other && !leader_)) return;
  term_ = view.term;
  leader_ = is_other ? leader_of(view) : std::nullopt;
  shared_leader_ = leader_ ? std::make_shared<const Server>(*leader_) : nullptr;
  if (!leader_) last_refusal_ = no_leader_error();
  pause_until_ = {};
  queue_.begin_attempt();
  // The same server in a new term may be a new process, after a power cut that closed no
  // connection.
  around_.leader.follow(std::nullopt);
  around_.leader.follow(leader_);
}

/// The entry at this index is committed, so its term tells whether it is the caller's command. The
/// end of a snapshot does not: that may be of a restore which the cluster has lost.
void CommandForwarder::await_entry(Places::node_type placed, LogIndex started) {
  const LogIndex index = placed.key();
  Placed& caller = placed.mapped();
  const std::optional<Term> term = around_.core.term_at(index);
  if (term && *term != caller.term) {
    const bool is_sure = index != around_.core.view().snapshot.index;
    return fail(std::move(caller.waiter),
                is_sure ? replaced_error(leader_) : lost_response_error(index));
  }
  PendingEntries& entries = around_.callers.entries();
  if (!term || index <= started || !entries.takes(index))
    return fail(std::move(caller.waiter), lost_response_error(index));
  entries.add(index, caller.term, std::move(caller.waiter));
}

/// Before this server appends entries of its own: callers must be added in the order of the log.
void CommandForwarder::await_own_entries() {
  PendingEntries& entries = around_.callers.entries();
  for (auto placed = placed_.begin(); placed != placed_.end();) {
    const bool is_here = around_.core.term_at(placed->first) == placed->second.term;
    if (is_here && entries.takes(placed->first)) {
      entries.add(placed->first, placed->second.term, std::move(placed->second.waiter));
      placed = placed_.erase(placed);
    } else {
      ++placed;
    }
  }
}

/// An entry of an earlier term cannot follow a committed one (paper §5.4.1).
void CommandForwarder::fail_replaced(const core::View& view) {
  const Term committed = around_.core.term_at(view.commit_index).value_or(committed_term_);
  if (committed <= std::exchange(committed_term_, committed)) return;
  for (auto placed = placed_.upper_bound(view.commit_index); placed != placed_.end();) {
    if (placed->second.term < committed) {
      fail(std::move(placed->second.waiter), replaced_error(leader_));
      placed = placed_.erase(placed);
    } else {
      ++placed;
    }
  }
}

LogIndex CommandForwarder::apply_max() const {
  constexpr LogIndex kNoLimit{UINT64_MAX};
  if (unplaced_.empty() || sent_term_ != term_) return kNoLimit;
  const auto oldest = unplaced_.lower_bound(first_in_term_);
  return oldest == unplaced_.end() ? kNoLimit : oldest->second.after;
}

// ---- Errors ----

void CommandForwarder::fail_overdue(Instant now) {
  for (Proposal& proposal : queue_.take_overdue(now)) {
    bytes_ -= proposal.bytes();
    fail(std::move(proposal.waiter), forwarding_error(last_refusal_, leader_, parts_.leader_wait));
  }
  while (!leader_ && !leads_ && !placed_.empty() && placed_.begin()->second.deadline <= now) {
    fail(std::move(placed_.extract(placed_.begin()).mapped().waiter),
         forwarding_error({.code = Errc::leadership_lost, .detail = "no leader is known"}, {},
                          parts_.leader_wait));
  }
}

void CommandForwarder::fail_placed(const Error& why) {
  for (auto& [index, placed] : std::exchange(placed_, {}))
    fail(std::move(placed.waiter), why);
}

void CommandForwarder::fail_waiting(const Error& why) {
  for (Proposal& proposal : queue_.take_all()) {
    bytes_ -= proposal.bytes();
    fail(std::move(proposal.waiter), why);
  }
}

void CommandForwarder::drop(const Unwanted& is_unwanted) {
  for (Proposal& proposal : queue_.take_unwanted(is_unwanted)) {
    bytes_ -= proposal.bytes();
    fail(std::move(proposal.waiter), withdrawn_error());
  }
  for (AllSent* all : {&unanswered_, &unplaced_}) {
    for (auto& [number, sent] : *all)
      sent.is_unwanted |= is_unwanted(sent.command.proposal);
  }
  std::erase_if(placed_, [](const auto& placed) { return is_given_up(placed.second.waiter); });
}

void CommandForwarder::fail(Waiter waiter, Error why) {
  around_.turn.name_published(why);
  around_.turn.at_turn_end([waiter = std::move(waiter), why = std::move(why)]() mutable {
    complete_waiter(waiter, proa::fail(std::move(why)));
  });
}

void CommandForwarder::stop() {
  lifetime_.end();
  timer_.disarm();
  fail_waiting(shutdown_error(Outcome::not_executed));
  for (AllSent* all : {&unanswered_, &unplaced_}) {
    for (auto& [number, sent] : std::exchange(*all, {}))
      fail(std::move(sent.command.proposal.waiter), shutdown_error(Outcome::unknown));
  }
  fail_placed(shutdown_error(Outcome::unknown));
}

}  // namespace proa::driver
