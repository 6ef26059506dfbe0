#include "proa/driver/pending_callers.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/driver/errors.hpp"
#include "proa/driver/hard_state.hpp"

namespace proa::driver {
namespace {

/// A change or a transfer may have happened when the server stops. A read has not.
template <class Caller>
void fail_after_stop(Caller& caller) {
  caller.complete(fail(shutdown_error(Outcome::unknown)));
}
void fail_after_stop(std::shared_ptr<Query>& query) {
  query->refuse(shutdown_error(Outcome::not_executed));
}

}  // namespace

core::ProposalId PendingCallers::new_ids(std::size_t count) {
  return std::exchange(next_id_, {next_id_.value + count});
}

core::ProposalId PendingCallers::open_call(CallWaiter waiter) {
  const core::ProposalId id = new_ids();
  calls_.emplace(id, std::move(waiter));
  return id;
}

template <class T>
void PendingCallers::refuse_as_busy(Promise<T> promise, const char* kind) {
  turn_.at_turn_end([promise = std::move(promise), kind]() mutable {
    promise.complete(fail(busy_error(std::string{"too many "} + kind + " wait already")));
  });
}

/// Proposals alone fill `entries_` up to its limit, plus one round that passes the limit. More
/// entries than that are changes, which were committed but not applied here.
bool PendingCallers::has_too_many_changes_in_log() const {
  return entries_.size() >= kChangesInLogMax &&
         (entries_.size() - kChangesInLogMax) / 2 >= entries_max_;
}

void PendingCallers::take(ChangeCall call) {
  if (has_too_many_calls() || has_too_many_applied_waits() || has_too_many_changes_in_log()) {
    return refuse_as_busy(std::move(call.promise), "changes");
  }
  call.change.id = open_call(std::move(call.promise));
  turn_.step(call.change);
}

void PendingCallers::take(VerifyCall call) {
  if (has_too_many_calls()) return refuse_as_busy(std::move(call.promise), "requests");
  const core::ProposalId id = open_call(std::move(call.promise));
  turn_.step(core::ReadRequested{.id = id, .verify_only = true});
}

void PendingCallers::take(ReadIndexCall call) {
  if (has_too_many_calls() || has_too_many_applied_waits()) {
    return refuse_as_busy(std::move(call.promise), "reads");
  }
  const core::ProposalId id = open_call(std::move(call.promise));
  turn_.step(core::ReadRequested{.id = id});
}

void PendingCallers::read_index_for_follower(Promise<LogIndex> promise) {
  if (has_too_many_calls()) return refuse_as_busy(std::move(promise), "reads");
  const core::ProposalId id = open_call(FollowerRead{std::move(promise)});
  turn_.step(core::ReadRequested{.id = id, .for_follower = true});
}

void PendingCallers::take(ReadCall call) {
  if (has_too_many_calls()) {
    return refuse({std::move(call.query)}, busy_error("too many reads wait already"));
  }
  if (call.level == ReadLevel::stale) return queries_.add({}, std::move(call.query));
  const core::ProposalId id = open_call(std::move(call.query));
  turn_.step(core::ReadRequested{.id = id, .unconfirmed = call.level == ReadLevel::leader});
}

void PendingCallers::take(TransferCall call) {
  if (has_too_many_calls()) return refuse_as_busy(std::move(call.promise), "requests");
  const core::ProposalId id = open_call(std::move(call.promise));
  turn_.step(core::TransferRequested{.id = id, .to = std::move(call.to)});
}

void PendingCallers::take(BootstrapCall call) {
  if (has_too_many_calls()) return refuse_as_busy(std::move(call.promise), "requests");
  const core::ProposalId id = open_call(std::move(call.promise));
  const ClusterId cluster = cluster_of(call.configuration);
  turn_.step(core::BootstrapRequested{
      .id = id, .configuration = std::move(call.configuration), .cluster = cluster});
}

void PendingCallers::take(WaitAppliedCall call) {
  if (has_too_many_applied_waits()) return refuse_as_busy(std::move(call.promise), "callers");
  await_applied(call.index, std::move(call.promise));
}

void PendingCallers::await_applied(LogIndex index, Promise<LogIndex> promise, Outcome if_failed) {
  applied_waits_.emplace(index, AppliedWait{std::move(promise), if_failed});
  applied_up_to(applied_);
}

void PendingCallers::take(WaitLeaderCall call) {
  if (leader_waits_.size() >= kOpenCallsMax) {
    return refuse_as_busy(std::move(call.promise), "callers");
  }
  leader_waits_.push_back(std::move(call.promise));
}

void PendingCallers::complete(const core::Completion& completion) {
  auto found = calls_.extract(completion.first);
  if (found.empty()) return;
  std::visit([&](auto& caller) { answer(caller, completion); }, found.mapped());
}

void PendingCallers::answer(Promise<void>& promise, const core::Completion& completion) {
  Result<void> result;
  if (completion.error) result = fail(*completion.error);
  turn_.complete_at_turn_end(std::move(promise), std::move(result));
}

void PendingCallers::answer(Promise<LogIndex>& promise, const core::Completion& completion) {
  if (completion.error) {
    return turn_.complete_at_turn_end<LogIndex>(std::move(promise), fail(*completion.error));
  }
  await_applied(completion.index, std::move(promise));
}

void PendingCallers::answer(FollowerRead& read, const core::Completion& completion) {
  Result<LogIndex> index = completion.index;
  if (completion.error) index = fail(*completion.error);
  turn_.complete_at_turn_end(std::move(read.promise), std::move(index));
}

void PendingCallers::answer(std::shared_ptr<Query>& query, const core::Completion& completion) {
  if (!completion.error) return queries_.add(completion.index, std::move(query));
  refuse({std::move(query)}, *completion.error);
}

Waiter PendingCallers::take_entry_waiter(core::ProposalId id) {
  auto found = calls_.extract(id);
  if (found.empty()) return {};
  return std::get<Promise<LogIndex>>(std::move(found.mapped()));
}

void PendingCallers::on_applied(IndexRange range, std::vector<std::any> responses) {
  std::vector<PendingEntries::Open> applied = entries_.take_up_to(range.last);
  applied_up_to(range.last);
  if (applied.empty()) return turn_.request_turn();
  turn_.at_turn_end([first = range.first, applied = std::move(applied),
                     responses = std::move(responses)]() mutable {
    for (PendingEntries::Open& entry : applied) {
      const std::size_t offset = entry.index.value - first.value;
      PROA_ASSERT(offset < responses.size());
      complete_waiter(entry.waiter, Applied{.index = entry.index,
                                            .term = entry.term,
                                            .response = std::move(responses[offset])});
    }
  });
}

void PendingCallers::applied_up_to(LogIndex applied) {
  applied_ = std::max(applied_, applied);
  while (!applied_waits_.empty() && applied_waits_.begin()->first <= applied_) {
    auto wait = applied_waits_.extract(applied_waits_.begin());
    turn_.at_turn_end([index = wait.key(), promise = std::move(wait.mapped().promise)]() mutable {
      promise.complete(index);
    });
  }
}

void PendingCallers::on_turn_end(const core::View& view) {
  if (leader_waits_.empty()) return;
  if (!view.bootstrap_obstacle.empty()) {
    const Error error = refusal(Errc::cannot_bootstrap, view.bootstrap_obstacle);
    for (Promise<Server>& promise : std::exchange(leader_waits_, {}))
      promise.complete(fail(error));
    return;
  }
  const std::optional<Server> leader = leader_of(view);
  if (!leader) return;
  for (Promise<Server>& promise : std::exchange(leader_waits_, {}))
    promise.complete(*leader);
}

void PendingCallers::fail_entries_from(LogIndex first, const Error& error) {
  fail_entries(entries_.take_from(first), error);
}

void PendingCallers::fail_entries_up_to(LogIndex last, const Error& error) {
  fail_entries(entries_.take_up_to(last), error);
}

void PendingCallers::fail_entries(std::vector<PendingEntries::Open> entries, const Error& error) {
  if (entries.empty()) return;
  turn_.at_turn_end([entries = std::move(entries), error]() mutable {
    for (PendingEntries::Open& entry : entries)
      complete_waiter(entry.waiter, fail(error));
  });
}

void PendingCallers::fail_applied_waits(const Error& error) {
  if (applied_waits_.empty()) return;
  turn_.at_turn_end([waits = std::exchange(applied_waits_, {}), why = error]() mutable {
    for (auto& [index, wait] : waits) {
      why.outcome = wait.if_failed;
      wait.promise.complete(fail(why));
    }
  });
}

void PendingCallers::refuse(std::vector<Call> calls, const Error& error) {
  for (Call& call : calls) {
    std::visit(
        [&]<class C>(C& refused) {
          if constexpr (std::is_same_v<C, ReadCall>) {
            refuse({std::move(refused.query)}, error);
          } else if constexpr (!std::is_same_v<C, ReloadCall>) {
            turn_.complete_at_turn_end(std::move(refused.promise), {fail(error)});
          }
        },
        call);
  }
}

void PendingCallers::refuse(Queries::All queries, const Error& error) {
  if (queries.empty()) return;
  turn_.at_turn_end([queries = std::move(queries), error] {
    for (const std::shared_ptr<Query>& query : queries)
      query->refuse(error);
  });
}

void PendingCallers::fail_calls() {
  turn_.at_turn_end([calls = std::exchange(calls_, {})]() mutable {
    for (auto& [id, caller] : calls)
      std::visit([](auto& waiter) { fail_after_stop(waiter); }, caller);
  });
  fail_applied_waits(shutdown_error(Outcome::not_executed));
  turn_.at_turn_end([leader = std::exchange(leader_waits_, {})]() mutable {
    for (Promise<Server>& promise : leader)
      promise.complete(fail(shutdown_error(Outcome::not_executed)));
  });
}

}  // namespace proa::driver
