#include "server/redis/blocking_command.hpp"

#include <array>
#include <string_view>

#include "proa/base/detail/ascii.hpp"

namespace proa::server {
namespace {

std::string_view reply_to_type_in(kv::Group group) {
  if (group == kv::Group::list) return "+list\r\n";
  return group == kv::Group::sorted_set ? "+zset\r\n" : "+stream\r\n";
}

}  // namespace

SharedBytes BlockingCommand::encode(std::uint64_t origin, std::uint64_t users_version,
                                    std::span<const std::string> typed_keys) const {
  kv::BatchWriter writer{origin, {}, {}, users_version};
  for (const std::string& key : typed_keys) {
    writer.add({.database = context.database, .joins_next = true},
               std::to_array<std::string_view>({"type", key}));
  }
  writer.add(context, std::vector<std::string_view>(args.begin(), args.end()));
  return writer.take();
}

bool BlockingCommand::take_types(kv::Replies& replies) const {
  if (replies.all.size() < 2) return false;
  const std::size_t bytes = replies.all[replies.all.size() - 2].end;
  const bool has_type =
      std::string_view{replies.bytes.text}.substr(0, bytes).contains(reply_to_type_in(row->group));
  replies.bytes.text.erase(0, bytes);
  replies.all.erase(replies.all.begin(), replies.all.end() - 1);
  replies.all.front().end -= bytes;
  for (kv::ReplyBytes::Inserted& inserted : replies.bytes.inserted)
    inserted.at -= bytes;
  return has_type;
}

std::string BlockingCommand::kind(std::size_t keys) const {
  if (!row->is_entry()) return {};
  std::string_view consumer_group;
  const std::size_t options_end = row->group == kv::Group::stream ? args.size() - 2 * keys : 0;
  for (std::size_t at = 1; at < options_end; ++at) {
    if (!equal_ignoring_case(args[at], "group")) continue;
    consumer_group = args[at + 1];
    at += 2;
  }
  return std::string{reply_to_type_in(row->group)}.append(consumer_group);
}

}  // namespace proa::server
