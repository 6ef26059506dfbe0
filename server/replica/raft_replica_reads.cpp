#include <algorithm>
#include <utility>

#include "kv/command.hpp"
#include "server/replica/fail_all.hpp"
#include "server/replica/raft_replica.hpp"

// Linearizable reads (thesis §6.4): on the leader, on a follower, and forwarded by a follower.

namespace proa::server {
namespace {

constexpr Duration kLeaderLimit = std::chrono::seconds{3};  // for the answer to one question
constexpr Duration kRetryPause = std::chrono::milliseconds{20};
/// The leader sends at most this much in replies to a forwarded read. Beyond it, the follower waits
/// until it has applied the read index and answers from its own store.
constexpr std::size_t kForwardedRepliesBytesMax = std::size_t{1} << 20;
/// Of the replies to reads of one batch that have Read::give_back; the last reply may exceed it.
constexpr std::size_t kCopiedRepliesBytesMax = std::size_t{1} << 20;
/// For Write::client of ExpireCommands: each has a number of its own, so none waits for others.
constexpr std::uint64_t kFirstExpiryClient = std::uint64_t{1} << 63;

Error other_data_error(const std::string& sign) {
  const std::string cause =
      "this server has other data than the leader, after an interrupted restore or a recovery: ";
  return refusal(Errc::corrupt, cause + sign + "; replace this server");
}

}  // namespace

void RaftReplica::read(std::vector<Read> batch) {
  try_read({.batch = std::move(batch), .deadline = parts_.runtime->now() + kLeaderWait});
}

void RaftReplica::try_read(PendingReads reads) {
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
  const Instant next = runtime.now() + (ends ? Duration{} : kRetryPause);
  runtime.start_timer(
      next, [weak = weak_from_this(), reads = std::move(reads), why, ends, next]() mutable {
        const auto self = weak.lock();
        if (self == nullptr) return fail_all(reads.batch, stopped_error());
        if (ends || next >= reads.deadline) return fail_all(reads.batch, why);
        self->try_read(std::move(reads));
      });
}

/// `now`: by the clock of the leader.
void RaftReplica::read_once_applied(LogIndex index, WallTime now, PendingReads reads) {
  const Duration left = std::max(reads.deadline - parts_.runtime->now(), kRetryPause);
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

void RaftReplica::answer_from_store(PendingReads reads, WallTime now) {
  // The log has reached the time of the first attempt. By a later time further keys may have
  // expired, and so on without end. Both times lie between the request and its reply.
  if (reads.time && kv::unix_time(*reads.time) < kv::unix_time(now)) now = *reads.time;
  auto next = reads.batch.begin();
  std::size_t copied_bytes = 0;
  for (; next != reads.batch.end(); ++next) {
    if (next->give_back && copied_bytes >= kCopiedRepliesBytesMax) {
      auto give_back = std::exchange(next->give_back, {});
      reads.batch.erase(reads.batch.begin(), next);
      return give_back(std::move(reads.batch));
    }
    std::optional<kv::Reply> reply = parts_.store->answer(next->query, now);
    if (!reply) break;
    if (next->give_back) copied_bytes += kv::encoded_bytes(*reply);
    next->done(*std::move(reply));
  }
  reads.batch.erase(reads.batch.begin(), next);
  if (reads.batch.empty()) return;
  if (reads.time && parts_.runtime->now() >= reads.deadline) {
    return fail_all(reads.batch, refusal(Errc::deadline,
                                         "the time of the log stays behind the clock of the "
                                         "leader; check whether that clock steps back"));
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
  read_indexes_->request(
      [weak = weak_from_this(), reads = std::move(reads)](Result<LogIndex> index) mutable {
        const auto self = weak.lock();
        if (self == nullptr) return fail_all(reads.batch, stopped_error());
        if (!index) return self->retry_read(std::move(reads), index.error());
        self->answer_from_store(std::move(reads), self->parts_.runtime->wall_clock());
      });
}

/// Only while this server leads: the clock of the leader tells which keys have expired. When it no
/// longer leads, Raft gets the index from the next leader.
void RaftReplica::request_read_index(ReadIndexBatcher::Done done) {
  if (!leads()) {
    return parts_.runtime->loop().post(
        [done = std::move(done), error = not_leader()]() mutable { done(fail(error)); });
  }
  raft().read_index().then(
      [weak = weak_from_this(), done = std::move(done)](Result<LogIndex> index) mutable {
        const auto self = weak.lock();
        if (self == nullptr) return done(fail(stopped_error()));
        if (!self->leads()) return done(fail(self->not_leader()));
        done(std::move(index));
      });
}

void RaftReplica::on_forwarded_read(const SharedBytes& body, CallRespond respond) {
  auto read = decode_forwarded_read(body);
  if (!read) return respond(fail(std::move(read).error()));
  read_indexes_->request([weak = weak_from_this(), read = std::move(*read),
                          respond = std::move(respond)](Result<LogIndex> index) mutable {
    if (!index) return respond(fail(std::move(index).error()));
    const auto self = weak.lock();
    if (self == nullptr) return respond(fail(stopped_error()));
    if (*index < read.applied) {
      return respond(fail(other_data_error("it has applied index " + to_string(read.applied) +
                                           " of " + to_string(*index))));
    }
    respond(self->answer_forwarded(*index, read));
  });
}

// A follower learns only from the next AppendEntries that its last entries are committed. The
// leader sends the replies along, so that the follower need not wait for that.
SharedBytes RaftReplica::answer_forwarded(LogIndex index, const ForwardedRead& read) const {
  const WallTime now = parts_.runtime->wall_clock();
  const ForwardedAnswer without_replies{.index = index, .now = now};
  if (index <= read.applied) return encode(without_replies);
  std::vector<kv::Reply> replies;
  std::size_t bytes = 0;
  for (const kv::Query& query : read.queries) {
    std::optional<kv::Reply> reply = parts_.store->answer(query, now);
    if (!reply) return encode(without_replies);  // the log has to say first that a key has expired
    bytes += kv::encoded_bytes(*reply);
    if (bytes > kForwardedRepliesBytesMax) return encode(without_replies);
    replies.push_back(*std::move(reply));
  }
  return encode(ForwardedAnswer{.index = index, .replies = std::move(replies), .now = now});
}

// ---- On a follower ----

void RaftReplica::read_through_leader(PendingReads reads) {
  forwarded_reads_ += reads.batch.size();
  const Status status = raft().status();
  const bool lacks_term = status.leader && status.last_log.term < status.term;
  reads.term = lacks_term ? std::optional{status.term} : std::nullopt;
  const SharedBytes request = encode_forwarded_read(status.applied_index, reads.batch);
  leader_->call(kCallRead, request, kLeaderLimit,
                [weak = weak_from_this(),
                 reads = std::move(reads)](const Result<SharedBytes>& bytes) mutable {
                  const auto self = weak.lock();
                  if (self == nullptr) return fail_all(reads.batch, stopped_error());
                  if (!bytes) return self->retry_read(std::move(reads), bytes.error());
                  Result<ForwardedAnswer> answer = decode_forwarded_answer(*bytes);
                  if (!answer) return self->retry_read(std::move(reads), answer.error());
                  if (!answer->replies) {
                    const WallTime now = answer->now.value_or(self->parts_.runtime->wall_clock());
                    return self->read_once_applied(answer->index, now, std::move(reads));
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
