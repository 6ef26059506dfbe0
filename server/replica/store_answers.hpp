#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "kv/store.hpp"
#include "server/replica/replica.hpp"

// How much of a batch of reads the store answers in one step. Commands wait during a step.

namespace proa::server {

/// A few milliseconds, see kv::work_max_of. The last query of answer_some may exceed it.
constexpr std::size_t kStepWorkMax = std::size_t{1} << 20;

/// The replies to the first reads of a batch.
struct Answers {
  /// What the other reads need.
  enum class Rest : std::uint8_t {
    next_step,  ///< also if there are none
    expiry,     ///< an ExpireCommand, see kv::Store::answer
    room,       ///< their client must take replies first, see Read::give_back
  };
  std::vector<kv::Reply> replies = {};
  Rest rest = Rest::next_step;
  std::size_t copied_bytes = 0;  ///< of the batch, with its earlier steps
};

/// `copied_bytes`: those of the last step.
Answers answer_some(kv::Store::Reader& reader, const std::vector<Read>& batch, WallTime now,
                    std::size_t copied_bytes);

/// For a follower. std::nullopt: one step or one message is too small for all replies, or a query
/// needs an ExpireCommand.
std::optional<std::vector<kv::Reply>> answer_all(kv::Store::Reader& reader,
                                                 const std::vector<kv::Query>& queries,
                                                 WallTime now);

}  // namespace proa::server
