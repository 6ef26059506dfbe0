#include <array>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"

namespace proa::kv {
namespace {

/// The store knows no subscribers. The server of the client puts their number into the reply.
template <bool kIsSharded>
void publish_message(Call& call) {
  call.keys.publish(call.args[1], call.args[2], kIsSharded);
  call.reply.integer(0);
}

constexpr Flags kPublishFlags = kLogged | kPubSub | kLoading | kStale | kFast;

constexpr auto kMessageCommands = std::to_array<Command>({
    {.name = "publish",
     .arity = 3,
     .flags = kPublishFlags,
     .group = Group::pubsub,
     .since = "2.0.0",
     .syntax = "channel message",
     .summary = "Sends a message to the subscribers of a channel.",
     .run = publish_message<false>},
    {.name = "spublish",
     .arity = 3,
     .flags = kPublishFlags,
     .keys = kOneKey,
     .access = "not_key",
     .group = Group::pubsub,
     .since = "7.0.0",
     .syntax = "shardchannel message",
     .summary = "Sends a message to the subscribers of a shard channel.",
     .run = publish_message<true>},
});

}  // namespace

std::span<const Command> message_commands() { return kMessageCommands; }

}  // namespace proa::kv
