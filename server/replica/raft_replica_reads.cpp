#include <algorithm>
#include <utility>

#include "kv/level1/command.hpp"
#include "server/replica/fail_all.hpp"
#include "server/replica/raft_replica.hpp"

// Linearizable reads (thesis §6.4): on the leader, on a follower, and forwarded by a follower.

namespace proa::server {
namespace {

constexpr Duration kLeaderLimit = std::chrono::seconds{3};  // for the answer to one question
/// A read waits a quarter of its age before it is repeated: a transfer takes only milliseconds.
constexpr Duration kRetryPauseMin = std::chrono::milliseconds{1};
constexpr Duration kRetryPauseMax = std::chrono::milliseconds{20};
/// For Write::client of ExpireCommands: each has a number of its own, so none waits for others.
constexpr std::uint64_t kFirstExpiryClient = std::uint64_t{1} << 63;

Error other_data_error(const std::string& sign) {
  const std::string cause =
      "this server has other data than the leader, after an interrupted restore or a recovery: ";
  return refusal(Errc::corrupt, cause + sign + "; replace this server");
}

/// A follower reads its store without a call of Raft, which would fail likewise.
Error lacking_state_error(Repair repair) {
  return refusal(Errc::corrupt, std::string{describe(repair)} + ". Ask another server");
}

std::size_t encoded_bytes(const std::vector<kv::Reply>& replies) {
  std::size_t bytes = 0;
  for (const kv::Reply& reply : replies)
    bytes += kv::encoded_bytes(reply);
  return bytes;
}

}  // namespace

void RaftReplica::read(std::vector<Read> batch) {
  try_read({.batch = std::move(batch), .deadline = parts_.runtime->now() + kLeaderWait});
}

void RaftReplica::try_read(PendingReads reads) {
  reads.restores = parts_.store->restores();
  if (leads()) return read_on_leader(std::move(reads));
  if (leader_->leader()) return read_through_leader(std::move(reads));
  retry_read(std::move(reads), not_leader());
}

// A read changes nothing, so it can be repeated until there is a leader or its deadline has passed.
void RaftReplica::retry_read(PendingReads reads, Error why) {
  Runtime& runtime = *parts_.runtime;
  const bool takes_no_requests = why.code == Errc::unsupported_protocol;
  if (takes_no_requests) why.code = Errc::peer_unreachable;
  const bool ends = !may_wait() || takes_no_requests || why.code == Errc::unsupported_by_leader;
  const Duration age = kLeaderWait - (reads.deadline - runtime.now());
  const Duration pause = std::clamp<Duration>(age / 4, kRetryPauseMin, kRetryPauseMax);
  const Instant next = runtime.now() + (ends ? Duration{} : pause);
  runtime.start_timer(
      next, [weak = weak_from_this(), reads = std::move(reads), why, ends, next]() mutable {
        const auto self = weak.lock();
        if (self == nullptr) return fail_all(reads.batch, stopped_error());
        if (ends || next >= reads.deadline) return fail_all(reads.batch, why);
        self->try_read(std::move(reads));
      });
}

/// `now`: by the time of the leader.
void RaftReplica::read_once_applied(LogIndex index, WallTime now, PendingReads reads) {
  const Status status = raft().status();
  if (lacks_state(status.repair)) return fail_all(reads.batch, lacking_state_error(status.repair));
  const bool is_checked = !reads.term;  // otherwise the term of the log is checked below
  if (index <= status.applied_index && is_checked) return answer_from_store(std::move(reads), now);
  // The leader then tells this server of the commit at once, not with its next append. If the call
  // fails, the read only waits longer.
  if (status.commit_index < index) raft().read_index().then([](const Result<LogIndex>&) {});
  const Duration left = std::max(reads.deadline - parts_.runtime->now(), kRetryPauseMax);
  raft().wait_applied(index).within(left).then(
      [weak = weak_from_this(), now, reads = std::move(reads)](Result<LogIndex> applied) mutable {
        const auto self = weak.lock();
        if (self == nullptr) return fail_all(reads.batch, stopped_error());
        if (!applied) return fail_all(reads.batch, applied.error());
        // A read index is an entry of its leader's term.
        if (reads.term && self->raft().status().last_log.term < *reads.term) {
          Error why = other_data_error("it has no entry of term " + to_string(*reads.term));
          return self->retry_read(std::move(reads), std::move(why));
        }
        self->answer_from_store(std::move(reads), now);
      });
}

/// Begins again if a snapshot has replaced the store since the read began. The snapshot of `proa
/// restore` may never reach a majority.
void RaftReplica::answer_from_store(PendingReads reads, WallTime now) {
  // The log has reached the time of the first attempt. By a later time further keys may have
  // expired, and so on without end. Both times lie between the request and its reply.
  if (reads.time && kv::unix_time(*reads.time) < kv::unix_time(now)) now = *reads.time;
  std::size_t work_max = 0;
  for (const Read& read : reads.batch)
    work_max += kv::work_max_of(read.query);
  struct Step {
    PendingReads reads;
    std::optional<Answers> answers = {};  ///< nothing: the state was replaced
  };
  const auto step = std::make_shared<Step>(Step{.reads = std::move(reads)});
  auto read = [step, now](kv::Store::Reader& reader) {
    if (reader.restores() != step->reads.restores) return;
    step->answers = answer_some(reader, step->reads.batch, now, step->reads.copied_bytes);
  };
  auto done = [weak = weak_from_this(), step, now](const Result<void>& ran) {
    if (!ran) return fail_all(step->reads.batch, ran.error());
    const auto self = weak.lock();
    if (self == nullptr) return fail_all(step->reads.batch, stopped_error());
    if (!step->answers) {
      return self->retry_read(
          std::move(step->reads),
          refusal(Errc::busy, "a snapshot has replaced the data during the read; try again"));
    }
    self->pass_on(*std::move(step->answers), std::move(step->reads), now);
  };
  store_reads_->add({.work_max = work_max, .read = std::move(read), .done = std::move(done)});
}

void RaftReplica::pass_on(Answers answers, PendingReads reads, WallTime now) {
  auto next = reads.batch.begin();
  for (kv::Reply& reply : answers.replies)
    (next++)->done(std::move(reply));
  reads.batch.erase(reads.batch.begin(), next);
  reads.copied_bytes = answers.copied_bytes;
  if (reads.batch.empty()) return;
  if (answers.rest == Answers::Rest::next_step) return answer_from_store(std::move(reads), now);
  if (answers.rest == Answers::Rest::room) {
    auto give_back = std::exchange(reads.batch.front().give_back, {});
    return give_back(std::move(reads.batch));
  }
  if (reads.time && parts_.runtime->now() >= reads.deadline) {
    return fail_all(reads.batch, refusal(Errc::deadline,
                                         "the time of the log stays behind that of the cluster; "
                                         "compare the clocks of the servers"));
  }
  reads.time = now;
  read_once_expired(std::move(reads));
}

/// A key that the first query reads has expired by the clock. Other servers must not show it any
/// more, so an entry of the log moves its time first. The other queries wait too: an answer of now
/// could be older than that of the first.
void RaftReplica::read_once_expired(PendingReads reads) {
  ReplyDone done = [weak = weak_from_this(),
                    reads = std::move(reads)](Result<kv::Reply> moved) mutable {
    const auto self = weak.lock();
    if (self == nullptr) return fail_all(reads.batch, stopped_error());
    if (!moved) return self->retry_read(std::move(reads), std::move(moved).error());
    self->try_read(std::move(reads));
  };
  std::vector<Write> batch;
  batch.push_back({.command = kv::encode_command(kv::ExpireCommand{}),
                   .done = std::move(done),
                   .client = kFirstExpiryClient + ++expiries_});
  write(std::move(batch));
}

// ---- On the leader ----

void RaftReplica::read_on_leader(PendingReads reads) {
  raft().read_index().then(
      [weak = weak_from_this(), reads = std::move(reads)](Result<LogIndex> index) mutable {
        const auto self = weak.lock();
        if (self == nullptr) return fail_all(reads.batch, stopped_error());
        index = self->if_leader(std::move(index));
        if (!index) return self->retry_read(std::move(reads), std::move(index).error());
        self->answer_from_store(std::move(reads), self->raft().now());
      });
}

/// Only the time of the leader tells which keys have expired. When this server no longer leads,
/// Raft gets the index from the next leader.
Result<LogIndex> RaftReplica::if_leader(Result<LogIndex> index) const {
  if (!leads()) return fail(not_leader());
  return index;
}

void RaftReplica::on_forwarded_read(const SharedBytes& body, CallRespond respond) {
  auto read = decode_forwarded_read(body);
  if (!read) return respond(fail(std::move(read).error()));
  if (!leads()) return respond(fail(not_leader()));
  Future<LogIndex> confirmed = raft().read_index_for(std::move(read->follower), read->term);
  std::move(confirmed).then([weak = weak_from_this(), read = std::move(*read),
                             restores = parts_.store->restores(),
                             respond = std::move(respond)](Result<LogIndex> index) mutable {
    const auto self = weak.lock();
    if (self == nullptr) return respond(fail(stopped_error()));
    index = self->if_leader(std::move(index));
    if (!index) return respond(fail(std::move(index).error()));
    if (*index < read.applied) {
      return respond(fail(other_data_error("it has applied index " + to_string(read.applied) +
                                           " of " + to_string(*index))));
    }
    self->answer_forwarded(*index, restores, std::move(read), std::move(respond));
  });
}

// A follower learns only from the next AppendEntries that its last entries are committed. The
// leader sends the replies along, so that the follower need not wait for that.
void RaftReplica::answer_forwarded(LogIndex index, std::uint64_t restores, ForwardedRead read,
                                   CallRespond respond) {
  const WallTime now = raft().now();
  const auto answer =
      std::make_shared<ForwardedAnswer>(ForwardedAnswer{.index = index, .now = now});
  if (index <= read.applied) return respond(encode(*answer));
  std::size_t work_max = 0;
  for (const kv::Query& query : read.queries)
    work_max += kv::work_max_of(query);
  auto answer_them = [answer, now, restores,
                      queries = std::move(read.queries)](kv::Store::Reader& reader) {
    if (reader.restores() == restores) answer->replies = answer_all(reader, queries, now);
  };
  auto done = [weak = weak_from_this(), answer,
               respond = std::move(respond)](const Result<void>& ran) mutable {
    if (!ran) return respond(fail(ran.error()));
    const auto self = weak.lock();
    if (self == nullptr) return respond(fail(stopped_error()));
    const std::size_t bytes = answer->replies ? encoded_bytes(*answer->replies) : 0;
    if (!self->large_answers_.may_send(self->parts_.runtime->now(), bytes)) answer->replies.reset();
    respond(encode(*answer));
  };
  store_reads_->add(
      {.work_max = work_max, .read = std::move(answer_them), .done = std::move(done)});
}

// ---- On a follower ----

void RaftReplica::read_through_leader(PendingReads reads) {
  forwarded_reads_ += reads.batch.size();
  const Status status = raft().status();
  if (lacks_state(status.repair))
    return retry_read(std::move(reads), lacking_state_error(status.repair));
  const bool lacks_term = status.leader && status.last_log.term < status.term;
  reads.term = lacks_term ? std::optional{status.term} : std::nullopt;
  const SharedBytes request =
      encode_forwarded_read(status.applied_index, reads.batch, parts_.self, status.term);
  leader_->call(kCallRead, request, kLeaderLimit,
                [weak = weak_from_this(),
                 reads = std::move(reads)](const Result<SharedBytes>& bytes) mutable {
                  const auto self = weak.lock();
                  if (self == nullptr) return fail_all(reads.batch, stopped_error());
                  if (!bytes) return self->retry_read(std::move(reads), bytes.error());
                  Result<ForwardedAnswer> answer = decode_forwarded_answer(*bytes);
                  if (!answer) return self->retry_read(std::move(reads), answer.error());
                  if (!answer->replies) {
                    return self->read_once_applied(answer->index, answer->now, std::move(reads));
                  }
                  if (answer->replies->size() != reads.batch.size()) {
                    return fail_all(
                        reads.batch,
                        {.code = Errc::protocol_error,
                         .detail = "the leader sent " + std::to_string(answer->replies->size()) +
                                   " replies to " + std::to_string(reads.batch.size()) + " reads"});
                  }
                  for (std::size_t i = 0; i < reads.batch.size(); ++i)
                    reads.batch[i].done(std::move((*answer->replies)[i]));
                });
}

}  // namespace proa::server
