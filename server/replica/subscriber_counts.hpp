#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"
#include "proa/base/ids.hpp"
#include "server/replica/topic.hpp"

namespace proa::server {

/// The numbers of subscribers on several servers.
class SubscriberCounts {
 public:
  void set(const ServerId& server, TopicKind kind, const std::string& name, std::uint32_t count);
  void drop(const ServerId& server);
  /// The replies to an encoded batch of PUBLISH, SPUBLISH and PUBSUB. Errors: those of
  /// Batch::decode.
  Result<kv::Replies> answer(ByteView questions) const;
  void answer(std::string_view command, kv::Args args, kv::ReplyWriter& out) const;

 private:
  void add(TopicKind kind, const std::string& name, std::int64_t more);
  std::int64_t count(TopicKind kind, std::string_view name) const;
  void write_names(TopicKind kind, kv::Args patterns, kv::ReplyWriter& out) const;
  void write_counts(TopicKind kind, kv::Args names, kv::ReplyWriter& out) const;

  // No count is 0.
  std::map<ServerId, ByTopic<std::uint32_t>> servers_ = {};
  ByTopic<std::int64_t> sums_ = {};
};

}  // namespace proa::server
