#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "proa/base/detail/ascii.hpp"
#include "proa/base/detail/hex.hpp"
#include "server/redis/client_connection.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/users.hpp"
#include "server/replica/exports.hpp"

namespace proa::server {
namespace {

constexpr std::string_view kNoReplicas =
    "ERR Proa has no replicas of Redis, since it would send them no later writes; "
    "take a copy with redis-cli --rdb or proa export";

/// Sends an RDB file as a primary without a disk does: between two equal marks. The LateReply of
/// SYNC owns it.
class RdbTransfer : public std::enable_shared_from_this<RdbTransfer> {
 public:
  explicit RdbTransfer(Session& session) : session_(session) {}

  void begin(ReplyDone done) {
    ServerContext& server = *session_.server;
    auto file = server.replica->begin_export(
        session_.syncs_only_functions ? kv::rdb::Contents::only_functions : kv::rdb::Contents::all);
    if (!file) return done(fail(std::move(file).error()));
    server.log(LogLevel::info, "client " + session_.remote + " gets an RDB file");
    file_ = *std::move(file);
    done_ = std::move(done);
    while (mark_.size() < kMarkBytes)
      mark_ += to_hex(server.runtime->seed(), 8);
    session_.connection->push(SharedBytes::take("$EOF:" + mark_ + "\r\n"));
    go_on(server.runtime->now());
  }

  /// The client would take an error for a part of the file.
  void abandon() {
    file_.reset();
    session_.connection->disconnect();
  }

 private:
  static constexpr std::size_t kMarkBytes = 40;
  static constexpr std::size_t kUnsentBytesMax = 4 * Export::kPieceBytesMax;
  static constexpr Duration kLookInterval = std::chrono::milliseconds{5};

  void go_on(Instant last_piece_at) {
    if (file_ == nullptr) return;
    if (session_.connection->unsent_bytes() < kUnsentBytesMax) {
      return file_->next([weak = weak_from_this()](const Result<Export::Piece>& piece) {
        if (const auto self = weak.lock()) self->send(piece);
      });
    }
    if (session_.server->runtime->now() - last_piece_at > Exports::kPauseMax)
      return give_up("it has stopped reading");
    session_.connection->if_open_after(kLookInterval, [weak = weak_from_this(), last_piece_at] {
      if (const auto self = weak.lock()) self->go_on(last_piece_at);
    });
  }

  void send(const Result<Export::Piece>& piece) {
    if (file_ == nullptr) return;
    if (!piece) return give_up(piece.error().detail);
    if (session_.connection->is_finishing()) return abandon();  // it would drop the piece
    if (!piece->bytes.empty()) {
      session_.connection->push(piece->bytes);
      return go_on(session_.server->runtime->now());
    }
    file_.reset();
    std::exchange(done_, {})(one_reply(mark_));
  }

  void give_up(const std::string& why) {
    session_.server->log(LogLevel::warn,
                         "client " + session_.remote + " gets no complete RDB file: " + why);
    abandon();
  }

  Session& session_;
  std::unique_ptr<Export> file_ = {};
  ReplyDone done_ = {};
  std::string mark_ = {};
};

void sync_once(Session& session, kv::Args) {
  if (!session.syncs_only_file) return session.writer().error(kNoReplicas);
  const auto transfer = std::make_shared<RdbTransfer>(session);
  reply_when_caught_up(session, [weak = std::weak_ptr{transfer}](
                                    Session&, const Result<void>& caught_up, ReplyDone done) {
    if (!caught_up) return done(fail(caught_up.error()));
    if (const auto alive = weak.lock()) alive->begin(std::move(done));
  });
  session.later->abandon = [transfer] { transfer->abandon(); };
}

void refuse_replica(Session& session, kv::Args) { session.writer().error(kNoReplicas); }

void configure_sync(Session& session, kv::Args args) {
  if (args.size() % 2 == 0) return session.writer().syntax_error();
  for (std::size_t at = 1; at < args.size(); at += 2) {
    const std::string_view value = args[at + 1];
    if (equal_ignoring_case(args[at], "rdb-only")) {
      session.syncs_only_file = value == "1";
    } else if (equal_ignoring_case(args[at], "rdb-filter-only")) {
      if (!equal_ignoring_case(value, "functions"))
        return session.writer().error("ERR Unrecognized rdb-filter-only option: " + shown(value));
      session.syncs_only_functions = true;
    } else if (!equal_ignoring_case(args[at], "capa")) {
      return session.writer().error(kNoReplicas);
    }
  }
  session.writer().ok();
}

constexpr std::array kSyncCommands{
    ServerCommand{{.name = "psync",
                   .arity = -3,
                   .flags = kv::kAdmin | kv::kNoScript | kv::kNoMulti,
                   .group = kv::Group::server,
                   .since = "2.8.0",
                   .syntax = "replicationid offset:integer",
                   .summary = "Is refused: Proa has no replicas of Redis."},
                  refuse_replica},
    ServerCommand{{.name = "replconf",
                   .arity = -1,
                   .flags = kForAdmins | kv::kAllowBusy,
                   .group = kv::Group::server,
                   .since = "3.0.0",
                   .summary = "Tells which file SYNC is to send."},
                  configure_sync},
    ServerCommand{{.name = "sync",
                   .arity = 1,
                   .flags = kv::kAdmin | kv::kNoScript | kv::kNoMulti,
                   .group = kv::Group::server,
                   .since = "1.0.0",
                   .summary = "Sends an RDB file to redis-cli --rdb."},
                  sync_once,
                  kAlone}};

}  // namespace

std::span<const ServerCommand> sync_commands() { return kSyncCommands; }

}  // namespace proa::server
