#include "server/redis/transaction.hpp"

#include <array>
#include <optional>

#include "kv/integer.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

/// Its database, its length and its version.
constexpr std::size_t kBytesPerWatchedKey = 12;

/// Removes a line of RESP that has this type and a number.
std::optional<std::int64_t> take_number(std::string_view& text, char type) {
  const std::size_t end = text.find("\r\n");
  if (!text.starts_with(type) || end == std::string_view::npos) return std::nullopt;
  const auto number = kv::parse_integer(text.substr(1, end - 1));
  text.remove_prefix(end + 2);
  return number;
}

void multi(Session& session, kv::Args) {
  if (session.transaction) return session.writer().error("ERR MULTI calls can not be nested");
  session.transaction.emplace().context = session.context();
  session.writer().ok();
}

void discard(Session& session, kv::Args) {
  if (!session.transaction) return session.writer().error("ERR DISCARD without MULTI");
  session.end_transaction();
  session.writer().ok();
}

/// Only for a transaction that must not run. Dispatcher adds the others to the batch.
void exec(Session& session, kv::Args) {
  if (!session.transaction) return session.writer().error("ERR EXEC without MULTI");
  session.transaction->has_error
      ? session.writer().error("EXECABORT Transaction discarded because of previous errors.")
      : session.writer().nil_array();
  session.end_transaction();
}

void unwatch(Session& session, kv::Args) {
  session.watched = {};
  session.writer().ok();
}

constexpr kv::Flags kControlFlags = kAnyTime | kv::kNoScript | kv::kFast | kv::kAllowBusy;

constexpr auto kTransactionCommands = std::to_array<ServerCommand>({
    {{.name = "discard",
      .arity = 1,
      .flags = kControlFlags,
      .group = kv::Group::transactions,
      .since = "2.0.0",
      .summary = "Gives up a transaction."},
     discard,
     kNotQueued},
    {{.name = "exec",
      .arity = 1,
      .flags = kAnyTime | kv::kNoScript | kv::kSkipSlowLog,
      .group = kv::Group::transactions,
      .since = "1.2.0",
      .summary = "Carries out a transaction."},
     exec,
     kNotQueued},
    {{.name = "multi",
      .arity = 1,
      .flags = kControlFlags,
      .group = kv::Group::transactions,
      .since = "1.2.0",
      .summary = "Begins a transaction."},
     multi,
     kNotQueued},
    {{.name = "unwatch",
      .arity = 1,
      .flags = kControlFlags,
      .group = kv::Group::transactions,
      .since = "2.2.0",
      .summary = "Forgets the watched keys."},
     unwatch},
});

}  // namespace

std::span<const ServerCommand> transaction_commands() { return kTransactionCommands; }

bool WatchedKeys::add(std::uint8_t database, kv::Args keys, std::string_view versions) {
  if (take_number(versions, '*') != std::ssize(keys)) return false;
  for (const std::string_view key : keys) {
    const auto version = take_number(versions, ':');
    if (!version) return false;
    keys_.push_back({.database = database, .name = std::string{key}, .version = *version});
    bytes_ += key.size() + kBytesPerWatchedKey;
  }
  return true;
}

std::vector<kv::WatchedKey> WatchedKeys::views() const {
  std::vector<kv::WatchedKey> views;
  views.reserve(keys_.size());
  for (const Key& key : keys_)
    views.push_back({.database = key.database, .key = key.name, .version = key.version});
  return views;
}

}  // namespace proa::server
