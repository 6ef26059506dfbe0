#include "server/replica/subscriber_counts.hpp"

#include "kv/batch.hpp"

namespace proa::server {
namespace {

/// The replies to a batch fit one call.
constexpr std::size_t kCountRepliesBytesMax = std::size_t{56} << 20;

}  // namespace

void SubscriberCounts::set(const ServerId& server, TopicKind kind, const std::string& name,
                           std::uint32_t count) {
  auto& names = servers_[server][kind];
  const auto place = names.try_emplace(name).first;
  add(kind, name, std::int64_t{count} - std::exchange(place->second, count));
  if (count == 0) names.erase(place);
}

void SubscriberCounts::drop(const ServerId& server) {
  const auto dropped = servers_.extract(server);
  if (dropped.empty()) return;
  for (const TopicKind kind : kTopicKinds) {
    for (const auto& [name, subscribers] : dropped.mapped()[kind])
      add(kind, name, -std::int64_t{subscribers});
  }
}

void SubscriberCounts::add(TopicKind kind, const std::string& name, std::int64_t more) {
  const auto place = sums_[kind].try_emplace(name).first;
  place->second += more;
  if (place->second == 0) sums_[kind].erase(place);
}

std::int64_t SubscriberCounts::count(TopicKind kind, std::string_view name) const {
  const auto found = sums_[kind].find(name);
  return found == sums_[kind].end() ? 0 : found->second;
}

Result<kv::Replies> SubscriberCounts::answer(ByteView questions) const {
  kv::Batch batch;
  PROA_TRY(batch.decode(questions));
  kv::Replies replies;
  for (const kv::Batch::Step& step : batch.steps) {
    kv::ReplyWriter out{step.context.protocol, &replies.bytes};
    const std::size_t begin = out.mark();
    answer(step.command->name, batch.args_of(step), out);
    if (!step.command->is_entry() && out.mark() > kCountRepliesBytesMax) {
      replies.bytes.text.resize(begin);
      out.error("ERR the reply is too large");
    }
    replies.close();
  }
  return replies;
}

void SubscriberCounts::answer(std::string_view command, kv::Args args, kv::ReplyWriter& out) const {
  using enum TopicKind;
  if (command == "spublish") return out.integer(count(shard_channel, args[1]));
  if (command == "pubsub|numpat") return out.count(sums_[pattern].size());
  if (command == "pubsub|channels") return write_names(channel, args.subspan(2), out);
  if (command == "pubsub|shardchannels") return write_names(shard_channel, args.subspan(2), out);
  if (command == "pubsub|numsub") return write_counts(channel, args.subspan(2), out);
  if (command == "pubsub|shardnumsub") return write_counts(shard_channel, args.subspan(2), out);
  if (command != "publish") return out.error("ERR this command counts no subscribers");
  std::int64_t receivers = count(channel, args[1]);
  for (const auto& [name, subscribers] : sums_[pattern])
    if (matches_channel(name, args[1])) receivers += subscribers;
  out.integer(receivers);
}

void SubscriberCounts::write_names(TopicKind kind, kv::Args patterns, kv::ReplyWriter& out) const {
  const std::size_t mark = out.mark();
  std::uint64_t found = 0;
  for (const auto& [name, subscribers] : sums_[kind]) {
    if (!patterns.empty() && !matches_channel(patterns.front(), name)) continue;
    out.bulk(std::string_view{name});
    ++found;
  }
  out.before(mark, &kv::ReplyWriter::array, found);
}

void SubscriberCounts::write_counts(TopicKind kind, kv::Args names, kv::ReplyWriter& out) const {
  out.array(2 * names.size());
  for (const std::string_view name : names) {
    out.bulk(name);
    out.integer(count(kind, name));
  }
}

}  // namespace proa::server
