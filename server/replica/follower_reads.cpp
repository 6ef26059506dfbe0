#include "server/replica/follower_reads.hpp"

#include "kv/eviction.hpp"
#include "server/replica/request_errors.hpp"

namespace proa::server {
namespace {

/// Of the replies in one answer.
constexpr std::size_t kForwardedRepliesBytesMax = std::size_t{1} << 20;

}  // namespace

struct FollowerReads::Answering {
  ForwardedAnswer answer = {};
  CallRespond respond = {};
  std::size_t open_reads = 0;
  std::size_t bytes = 0;
};

void FollowerReads::on_call(const SharedBytes& body, CallRespond respond) {
  auto read = decode_forwarded_read(body);
  if (!read) return respond(fail(std::move(read).error()));
  if (!view_->leads()) return respond(fail(view_->not_leader()));
  interests_->set_of_follower(read->follower, read->interest);
  Future<LogIndex> confirmed = view_->raft->read_index_for(std::move(read->follower), read->term);
  std::move(confirmed).then([weak = weak_from_this(), read = std::move(*read),
                             restores = view_->store->restores(),
                             respond = std::move(respond)](Result<LogIndex> index) mutable {
    const auto self = weak.lock();
    if (self == nullptr) return respond(fail(stopped_error()));
    // Only the time of the leader tells which keys have expired.
    if (!self->view_->leads()) return respond(fail(self->view_->not_leader()));
    if (!index) return respond(fail(std::move(index).error()));
    if (*index < read.applied) {
      return respond(fail(other_data_error("it has applied index " + to_string(read.applied) +
                                           " of " + to_string(*index))));
    }
    self->answer(*index, restores, std::move(read), std::move(respond));
  });
}

// A follower learns only from the next AppendEntries that its last entries are committed. The
// leader sends the replies along, so that the follower need not wait for that.
void FollowerReads::answer(LogIndex index, std::uint64_t restores, ForwardedRead read,
                           CallRespond respond) {
  const WallTime now = view_->raft->now();
  if (index <= read.applied) {
    for (ForwardedRead::Batch& batch : read.batches)
      batch.wants_replies = false;
  }
  count_uses(read, now);
  const auto answering = std::make_shared<Answering>(
      Answering{.answer = {.index = index, .now = now}, .respond = std::move(respond)});
  OpenReads reads;
  for (std::size_t batch = 0; batch < read.batches.size(); ++batch) {
    if (!read.batches[batch].wants_replies) continue;
    auto done = [weak = weak_from_this(), answering, batch](const Result<kv::Replies>& replies) {
      const auto self = weak.lock();
      if (self != nullptr && replies) self->add_replies(*answering, batch, *replies);
      if (--answering->open_reads == 0) answering->respond(encode(answering->answer));
    };
    reads.push_back({.read = {.batch = std::move(read.batches[batch].bytes),
                              .done = std::move(done),
                              .is_fast = true},
                     .now = now,
                     .restores = restores});
  }
  if (reads.empty()) return answering->respond(encode(answering->answer));
  answering->open_reads = reads.size();
  answering->answer.replies.resize(read.batches.size());
  store_reads_->answer(std::move(reads), [](OpenRead open) {
    open.read.done(refused(Errc::busy, "the follower must read its own store"));
  });
}

/// Eviction is approximate, so uses are dropped while the store is busy.
void FollowerReads::count_uses(const ForwardedRead& read, WallTime now) const {
  if (read.batches.empty() || !kv::counts_reads(view_->store->settings()->policy)) return;
  view_->store->try_read([&](kv::Store::Reader& reader) {
    for (const ForwardedRead::Batch& batch : read.batches)
      if (!batch.wants_replies) reader.touch(batch.bytes, now);
  });
}

void FollowerReads::add_replies(Answering& answering, std::size_t batch,
                                const kv::Replies& replies) {
  const std::size_t bytes = replies.bytes.size();
  const std::size_t all = answering.bytes + bytes;
  if (all > kForwardedRepliesBytesMax) return;
  // The reply that makes the answer large counts with those before it.
  const bool was_large = answering.bytes >= LargeAnswers::kBytesMin;
  if (all >= LargeAnswers::kBytesMin &&
      !large_answers_.may_send(view_->runtime->now(), was_large ? bytes : all))
    return;
  answering.bytes = all;
  answering.answer.replies[batch] = kv::encode(replies);
}

}  // namespace proa::server
