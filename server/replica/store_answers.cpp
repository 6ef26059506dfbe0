#include "server/replica/store_answers.hpp"

#include <utility>

namespace proa::server {
namespace {

/// Of the replies to reads of one batch that have Read::give_back; the last reply may exceed it.
constexpr std::size_t kCopiedRepliesBytesMax = std::size_t{1} << 20;
/// The leader sends at most this much in replies to a forwarded read.
constexpr std::size_t kForwardedRepliesBytesMax = std::size_t{1} << 20;

}  // namespace

Answers answer_some(kv::Store::Reader& reader, const std::vector<Read>& batch, WallTime now,
                    std::size_t copied_bytes) {
  Answers answers{.copied_bytes = copied_bytes};
  for (const Read& read : batch) {
    if (reader.work() >= kStepWorkMax) break;
    if (read.give_back && answers.copied_bytes >= kCopiedRepliesBytesMax) {
      answers.rest = Answers::Rest::room;
      break;
    }
    reader.prefetch(batch, answers.replies.size(), &Read::query);
    std::optional<kv::Reply> reply = reader.answer(read.query, now);
    if (!reply) {
      answers.rest = Answers::Rest::expiry;
      break;
    }
    if (read.give_back) answers.copied_bytes += kv::encoded_bytes(*reply);
    answers.replies.push_back(*std::move(reply));
  }
  return answers;
}

std::optional<std::vector<kv::Reply>> answer_all(kv::Store::Reader& reader,
                                                 const std::vector<kv::Query>& queries,
                                                 WallTime now) {
  std::vector<kv::Reply> replies;
  std::size_t bytes = 0;
  for (const kv::Query& query : queries) {
    // Writes on all servers wait for a read of the leader, so it ends a long one early.
    if (reader.work() + query.keys.size() * kv::kWorkPerKey >= kStepWorkMax) return std::nullopt;
    reader.prefetch(queries, replies.size());
    std::optional<kv::Reply> reply = reader.answer(query, now, kStepWorkMax);
    if (!reply || reader.work() >= kStepWorkMax) return std::nullopt;
    bytes += kv::encoded_bytes(*reply);
    if (bytes > kForwardedRepliesBytesMax) return std::nullopt;
    replies.push_back(*std::move(reply));
  }
  return replies;
}

}  // namespace proa::server
