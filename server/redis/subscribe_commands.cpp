#include <array>

#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"
#include "server/redis/subscriptions.hpp"

namespace proa::server {
namespace {

template <TopicKind kKind, bool kAdds>
void change_subscriptions(Session& session, kv::Args args) {
  if (kKind == TopicKind::shard_channel && kAdds && session.is_in_exec)
    return session.writer().error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
  session.server->subscriptions->run(session, {.command = all_commands().find(args)->name,
                                               .kind = kKind,
                                               .adds = kAdds,
                                               .names = {args.begin() + 1, args.end()}});
}

constexpr kv::Flags kSubscribeFlags = kAnyTime | kv::kPubSub | kv::kNoScript;

constexpr auto kSubscribeCommands = std::to_array<ServerCommand>({
    {{.name = "psubscribe",
      .arity = -2,
      .flags = kSubscribeFlags | kv::kDenyOom,
      .group = kv::Group::pubsub,
      .since = "2.0.0",
      .syntax = "pattern:pattern*",
      .summary = "Listens to the channels that match patterns."},
     change_subscriptions<TopicKind::pattern, true>,
     kAlone | kWhileSubscribed},
    {{.name = "punsubscribe",
      .arity = -1,
      .flags = kSubscribeFlags,
      .group = kv::Group::pubsub,
      .since = "2.0.0",
      .syntax = "pattern:pattern?*",
      .summary = "Stops listening to patterns."},
     change_subscriptions<TopicKind::pattern, false>,
     kAlone | kWhileSubscribed},
    {{.name = "ssubscribe",
      .arity = -2,
      .flags = kSubscribeFlags | kv::kDenyOom,
      .keys = kv::kAllKeys,
      .access = "not_key",
      .group = kv::Group::pubsub,
      .since = "7.0.0",
      .syntax = "shardchannel*",
      .summary = "Listens to shard channels."},
     change_subscriptions<TopicKind::shard_channel, true>,
     kAlone | kWhileSubscribed},
    {{.name = "subscribe",
      .arity = -2,
      .flags = kSubscribeFlags | kv::kDenyOom,
      .group = kv::Group::pubsub,
      .since = "2.0.0",
      .syntax = "channel*",
      .summary = "Listens to channels."},
     change_subscriptions<TopicKind::channel, true>,
     kAlone | kWhileSubscribed},
    {{.name = "sunsubscribe",
      .arity = -1,
      .flags = kSubscribeFlags,
      .keys = kv::kAllKeys,
      .access = "not_key",
      .group = kv::Group::pubsub,
      .since = "7.0.0",
      .syntax = "shardchannel?*",
      .summary = "Stops listening to shard channels."},
     change_subscriptions<TopicKind::shard_channel, false>,
     kAlone | kWhileSubscribed},
    {{.name = "unsubscribe",
      .arity = -1,
      .flags = kSubscribeFlags,
      .group = kv::Group::pubsub,
      .since = "2.0.0",
      .syntax = "channel?*",
      .summary = "Stops listening to channels."},
     change_subscriptions<TopicKind::channel, false>,
     kAlone | kWhileSubscribed},
});

}  // namespace

std::span<const ServerCommand> subscribe_commands() { return kSubscribeCommands; }

}  // namespace proa::server
