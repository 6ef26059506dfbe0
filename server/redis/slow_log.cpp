#include "server/redis/slow_log.hpp"

#include <chrono>
#include <utility>

#include "server/redis/session.hpp"
#include "server/redis/shown_arguments.hpp"

namespace proa::server {
namespace {

// As in Redis.
constexpr std::size_t kSlowArgumentsMax = 32;
constexpr std::size_t kSlowArgumentBytesMax = 128;

constexpr Duration kSlowLogRefreshPause = std::chrono::milliseconds{1};

std::vector<std::string> shortened_arguments(const kv::Command& row, kv::Args args) {
  const std::size_t count = args.size() > kSlowArgumentsMax ? kSlowArgumentsMax - 1 : args.size();
  std::vector<std::string> all;
  all.reserve(count + 1);
  for (std::size_t at = 0; at < count; ++at)
    all.push_back(shown_argument(row, args, at, kSlowArgumentBytesMax));
  if (count < args.size()) all.push_back(more_arguments_text(args.size() - count));
  return all;
}

}  // namespace

std::size_t SlowLog::Entry::bytes() const {
  std::size_t all = sizeof(Entry) + remote.size() + client_name.size();
  for (const std::string& argument : args)
    all += sizeof(std::string) + argument.size();
  return all;
}

void SlowLog::add_if_slow(const Session& session, const AnsweredCommand& command) {
  refresh(*session.server->replica);
  next_refresh_ = session.active_at + kSlowLogRefreshPause;
  if (command.microseconds < microseconds_min_ || command.row->has(kv::kSkipSlowLog)) return;
  entries_.push_front({.id = next_id_++,
                       .unix_seconds = session.server->runtime->wall_clock().unix_seconds,
                       .microseconds = command.microseconds,
                       .args = shortened_arguments(*command.row, command.args),
                       .remote = session.remote,
                       .client_name = session.name.substr(0, kSlowArgumentBytesMax)});
  bytes_ += entries_.front().bytes();
  trim();
}

void SlowLog::refresh(const Replica& replica) {
  const auto settings = replica.settings();
  microseconds_min_ = settings->slow_microseconds < 0
                          ? UINT64_MAX
                          : static_cast<std::uint64_t>(settings->slow_microseconds);
  entries_max_ = settings->slow_commands_max;
  trim();
}

void SlowLog::clear() {
  entries_.clear();
  bytes_ = 0;
}

void SlowLog::trim() {
  for (; entries_.size() > entries_max_ || bytes_ > kBytesMax; entries_.pop_back())
    bytes_ -= entries_.back().bytes();
}

}  // namespace proa::server
