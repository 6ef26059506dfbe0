#include <array>
#include <string>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"

namespace proa::kv {
namespace {

// The store knows no subscribers. The server of the client replaces each reply that is no error;
// see server/redis/counted_replies.hpp.

template <bool kIsSharded>
void publish_message(Call& call) {
  call.keys.publish(call.args[1], call.args[2], kIsSharded);
  call.reply.integer(0);
}

void list_no_channels(Call& call) {
  if (call.args.size() <= 3) return call.reply.array(0);
  call.reply.error("ERR unknown subcommand or wrong number of arguments for '" +
                   std::string{call.args[1]} + "'. Try PUBSUB HELP.");
}

void count_no_patterns(Call& call) { call.reply.integer(0); }

void count_no_subscribers(Call& call) {
  const Args channels = call.args.subspan(2);
  call.reply.array(2 * channels.size());
  for (const std::string_view channel : channels) {
    call.reply.bulk(channel);
    call.reply.integer(0);
  }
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
    {.name = "pubsub",
     .arity = -2,
     .group = Group::pubsub,
     .since = "2.8.0",
     .summary = "Tells of the subscribers in the cluster."},
    {.name = "pubsub|help",
     .arity = 2,
     .flags = kLoading | kStale,
     .group = Group::pubsub,
     .since = "6.2.0",
     .summary = "Lists the subcommands.",
     .run = Call::help},
    {.name = "pubsub|channels",
     .arity = -2,
     .flags = kPubSub | kLoading | kStale,
     .group = Group::pubsub,
     .since = "2.8.0",
     .syntax = "pattern:pattern?",
     .summary = "Lists the channels that have subscribers.",
     .run = list_no_channels},
    {.name = "pubsub|numpat",
     .arity = 2,
     .flags = kPubSub | kLoading | kStale,
     .group = Group::pubsub,
     .since = "2.8.0",
     .summary = "Counts the patterns that have subscribers.",
     .run = count_no_patterns},
    {.name = "pubsub|numsub",
     .arity = -2,
     .flags = kPubSub | kLoading | kStale,
     .group = Group::pubsub,
     .since = "2.8.0",
     .syntax = "channel?*",
     .summary = "Counts the subscribers of channels.",
     .run = count_no_subscribers},
    {.name = "pubsub|shardchannels",
     .arity = -2,
     .flags = kPubSub | kLoading | kStale,
     .group = Group::pubsub,
     .since = "7.0.0",
     .syntax = "pattern:pattern?",
     .summary = "Lists the shard channels that have subscribers.",
     .run = list_no_channels},
    {.name = "pubsub|shardnumsub",
     .arity = -2,
     .flags = kPubSub | kLoading | kStale,
     .group = Group::pubsub,
     .since = "7.0.0",
     .syntax = "shardchannel?*",
     .summary = "Counts the subscribers of shard channels.",
     .run = count_no_subscribers},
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
