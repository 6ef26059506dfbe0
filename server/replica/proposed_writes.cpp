#include "server/replica/proposed_writes.hpp"

#include <utility>

namespace proa::server {
namespace {

/// As long as a follower waits for the leader's reply.
constexpr Duration kCommitLimit = std::chrono::seconds{10};
constexpr Duration kLimitPerByte = std::chrono::microseconds{1};

constexpr const char* kWhy =
    "no majority of the servers stores the leader's log; proa status shows which are behind";

Result<kv::Reply> reply_of(Result<Applied> applied) {
  if (!applied) {
    Error why = std::move(applied).error();
    // A leader that takes no requests of followers. Clients cannot reach it from here.
    if (why.code == Errc::unsupported_by_leader && why.leader) why.code = Errc::peer_unreachable;
    return fail(std::move(why));
  }
  auto* const reply = std::any_cast<kv::Reply>(&applied->response);
  PROA_ASSERT(reply != nullptr);
  return std::move(*reply);
}

}  // namespace

void ProposedWrites::Batch::answer(std::size_t which, Result<kv::Reply> reply) {
  if (ReplyDone once = std::exchange(done[which], {})) once(std::move(reply));
}

void ProposedWrites::add(std::vector<Write> writes, std::vector<Future<Applied>> futures) {
  const auto batch = std::make_shared<Batch>();
  batch->done.reserve(writes.size());
  for (std::size_t which = 0; which < writes.size(); ++which) {
    batch->done.push_back(std::move(writes[which].done));
    batch->bytes += writes[which].command.size();
    futures[which].then([batch, which](Result<Applied> applied) {
      batch->answer(which, reply_of(std::move(applied)));
    });
  }
  while (!batches_.empty() && batches_.front().expired())
    batches_.pop_front();
  batches_.push_back(batch);
}

void ProposedWrites::check(Instant now, const Status& status) {
  const bool waits = status.role == Role::leader && status.commit_index < status.last_log.index;
  if (commit_index_ != status.commit_index || !waits) {
    commit_index_ = status.commit_index;
    waits_since_.reset();
    is_stalled_ = false;
  }
  if (!waits) return;
  if (!waits_since_) waits_since_ = now;

  std::vector<std::shared_ptr<Batch>> open;
  Duration limit = kCommitLimit;
  for (const std::weak_ptr<Batch>& weak : batches_) {
    if (auto batch = weak.lock()) {
      limit += kLimitPerByte * static_cast<std::int64_t>(batch->bytes);
      open.push_back(std::move(batch));
    }
  }
  if (now - *waits_since_ < limit) return;
  batches_.clear();
  is_stalled_ = true;
  const Error why{.code = Errc::deadline, .outcome = Outcome::unknown, .detail = kWhy};
  for (const std::shared_ptr<Batch>& batch : open) {
    for (std::size_t which = 0; which < batch->done.size(); ++which)
      batch->answer(which, fail(why));
  }
}

Error ProposedWrites::refusal() { return proa::refusal(Errc::peer_unreachable, kWhy); }

}  // namespace proa::server
