#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/logger.hpp"
#include "proa/port/runtime.hpp"
#include "server/redis/flush_queue.hpp"
#include "server/redis/long_work.hpp"
#include "server/redis/open_writes.hpp"
#include "server/redis/redis_server_options.hpp"
#include "server/redis/reply_writer.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

class ClientConnection;
struct CommandSpec;

/// Counted since the start of the server or CONFIG RESETSTAT, for INFO.
struct ServerCounters {
  std::uint64_t connections = 0;  ///< accepted
  std::uint64_t commands = 0;
  std::uint64_t error_replies = 0;
  ReplicaStatus before = {};  ///< the counters of the replica at CONFIG RESETSTAT
};

/// The snapshots of SAVE and BGSAVE.
struct SavedSnapshots {
  std::int64_t last_time = 0;  ///< Unix time in seconds; at first the start of the server
  std::size_t running = 0;
};

/// Set by CLIENT PAUSE.
struct ClientPause {
  Instant until = {};
  bool only_writes = false;
  TimerId timer = {};  ///< ends it
};

/// Shared by the connections of a RedisServer. Threads: the loop.
struct ServerContext {
  std::shared_ptr<Runtime> runtime;
  std::shared_ptr<Replica> replica;
  RedisServerOptions options;
  std::string address = {};  ///< host:port where clients connect
  Instant started_at = {};
  ServerCounters counters = {};
  std::map<std::uint64_t, std::shared_ptr<ClientConnection>> clients = {};  ///< by Session::id
  ClientPause pause = {};
  SavedSnapshots saves = {};
  std::shared_ptr<FlushQueue> flushes = std::make_shared<FlushQueue>(runtime);
  std::shared_ptr<LongWork> long_work = std::make_shared<LongWork>(runtime, options.long_work_max);
  std::shared_ptr<OpenWrites> open_writes =
      std::make_shared<OpenWrites>(runtime, options.long_work_max);

  std::uint64_t client_bytes = 0;  ///< sum of ClientConnection::memory()

  void log(LogLevel level, const std::string& text) const {
    if (options.logger->enabled(level)) options.logger->log(level, text);
  }
  /// Of keys and values, commands under way and replies that are not sent.
  std::uint64_t used_memory() const {
    return replica->stored_bytes() + replica->forwarded_bytes() + client_bytes;
  }
  /// Asks the replica at most once in kMemoryCheckPause.
  void check_memory() {
    if (options.memory_max == 0) return;
    const Instant now = runtime->now();
    if (now < next_memory_check) return;
    next_memory_check = now + kMemoryCheckPause;
    leads = replica->leads();
    replica_bytes = used_memory() - client_bytes;
  }
  /// As of check_memory(), with `more` bytes.
  bool is_full(std::uint64_t more = 0) const {
    return options.memory_max > 0 && replica_bytes + client_bytes + more > options.memory_max;
  }
  /// Commands that need memory are refused. The data of a follower may be outdated, so it limits
  /// only its clients, and the leader decides on their writes.
  bool is_out_of_memory() const {
    return is_full() && (leads || client_bytes > options.memory_max);
  }
  void check_memory_again_if_full() {
    if (is_full()) next_memory_check = {};
  }

  static constexpr Duration kMemoryCheckPause = std::chrono::milliseconds{1};
  Instant next_memory_check = {};
  std::uint64_t replica_bytes = 0;  ///< at the last check
  bool leads = false;               ///< at the last check
};

struct QueuedCommand {
  const CommandSpec* command = nullptr;
  std::vector<SharedBytes> arguments = {};  ///< with the name
  std::string refusal = {};                 ///< the reply if the arguments are wrong
};

/// The commands since MULTI.
struct Transaction {
  std::vector<QueuedCommand> commands = {};
  std::size_t bytes = 0;
  std::size_t reply_bytes = 0;  ///< of OK and QUEUED
  bool has_error = false;       ///< a command was refused, so EXEC will be, too
  bool writes = false;
  bool has_only_gets = true;  ///< with keys that fit
};

/// A key since WATCH.
struct WatchedByClient {
  SharedBytes key = {};
  std::int64_t version = 0;  ///< see kv::WatchedKey
};

/// Whether replies are sent; CLIENT REPLY.
enum class ReplyMode : std::uint8_t { on, off, skip_next, skip };

/// The state of a connection that local commands read and change. Threads: the loop.
struct Session {
  std::shared_ptr<ServerContext> server = {};
  std::uint64_t id = 0;
  std::string remote = {};
  Instant began_at = {};
  Instant active_at = {};    ///< when bytes were last received or sent
  bool needs_login = false;  ///< by AUTH or HELLO
  resp::Protocol protocol = resp::Protocol::resp2;
  std::string name = {};
  std::string library_name = {};
  std::string library_version = {};
  std::string_view last_command = {};
  std::optional<Transaction> transaction = {};
  std::vector<WatchedByClient> watched = {};
  std::size_t watched_bytes = 0;
  bool watch_has_failed = false;  ///< EXEC then replies as if a watched key had changed
  ReplyMode replies = ReplyMode::on;
  bool quits = false;  ///< close the connection once all requests are answered

  std::string reply = {};          ///< a local command writes its reply here
  Fn<void(ReplyDone)> later = {};  ///< or sets this, which is called and gives the reply later
  resp::ReplyWriter writer() { return {protocol, reply}; }
  bool is_silent() const { return replies == ReplyMode::off || replies == ReplyMode::skip; }
  /// After each request, also a refused one.
  void advance_reply_mode() {
    if (replies == ReplyMode::skip) replies = ReplyMode::on;
    if (replies == ReplyMode::skip_next) replies = ReplyMode::skip;
  }
  void forget_watched() {
    watched.clear();
    watched_bytes = 0;
    watch_has_failed = false;
  }
};

}  // namespace proa::server
