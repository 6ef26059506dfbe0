#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "kv/pattern.hpp"

namespace proa::server {

/// What a client subscribes to. Calls between servers have these numbers.
enum class TopicKind : std::uint8_t { channel, pattern, shard_channel };
inline constexpr std::array kTopicKinds{TopicKind::channel, TopicKind::pattern,
                                        TopicKind::shard_channel};

template <class Value>
class ByTopic {
 public:
  using Names = std::map<std::string, Value, std::less<>>;

  Names& operator[](TopicKind kind) { return names_.at(std::to_underlying(kind)); }
  const Names& operator[](TopicKind kind) const { return names_.at(std::to_underlying(kind)); }
  std::size_t size() const { return names_[0].size() + names_[1].size() + names_[2].size(); }

 private:
  std::array<Names, kTopicKinds.size()> names_ = {};
};

/// A pattern that needs a million steps does not match, so that it cannot stop the server.
inline bool matches_channel(std::string_view pattern, std::string_view channel) {
  std::size_t steps = std::size_t{1} << 20;
  return kv::matches(pattern, channel, steps);
}

}  // namespace proa::server
