#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/backup_file.hpp"
#include "cli/cluster_options.hpp"
#include "cli/terminal/progress.hpp"
#include "proa/base/checksum.hpp"

namespace proa::cli {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using server::CallKind;

constexpr std::size_t kCallPieceBytes = std::size_t{1} << 20;
constexpr Duration kPieceLimit = 60s;

/// Flags of a command that waits while a server takes or restores a snapshot.
struct SnapshotOptions {
  std::shared_ptr<ClusterOptions> cluster = {};
  Duration timeout = 24h;
};

std::shared_ptr<SnapshotOptions> add_snapshot_options(CLI::App& command) {
  auto options = std::make_shared<SnapshotOptions>();
  options->cluster = add_cluster_options(command);
  add_time_option(command, "--timeout", options->timeout,
                  "how long the server may work on the snapshot, such as 30s or 20m (a day)");
  return options;
}

Result<SharedBytes> wait_for_snapshot(AdminClient& client, const Server& at, CallKind kind,
                                      const SharedBytes& body, Duration timeout) {
  const Instant until = client.now() + timeout;
  auto answer = client.long_call(at.address, kind, body, timeout, [&] {
    hint(at.id.value + " has not finished the snapshot after a minute; --timeout limits this wait");
  });
  if (!answer && answer.error().code == Errc::deadline && until <= client.now()) {
    answer.error().detail = at.id.value + " has not finished the snapshot within " +
                            to_string(timeout) + "; check its disk, or give a longer --timeout";
  }
  return answer;
}

Result<BackupMeta> back_up(AdminClient& client, const std::string& path, Duration timeout) {
  PROA_TRY(BackupWriter file, BackupWriter::create(path));  // before the leader ends another backup
  PROA_TRY(const Server leader, client.reach_leader());
  PROA_TRY(const SharedBytes begun,
           wait_for_snapshot(client, leader, CallKind::backup, {}, timeout));
  CallReader reader{begun};
  const std::uint64_t id = reader.u64();
  BackupMeta meta;
  meta.last.term = {reader.u64()};
  meta.last.index = {reader.u64()};
  meta.bytes = reader.u64();
  PROA_TRY(reader.finish("the answer"));
  PROA_TRY(file.begin(meta));
  Progress progress{"backup", "bytes"};
  for (std::uint64_t received = 0; received < meta.bytes;) {
    PROA_TRY(const SharedBytes answer, client.call(leader.address, CallKind::backup_piece,
                                                   CallWriter{}.u64(id).take(), kPieceLimit));
    CallReader piece{answer};
    const std::uint32_t checksum = piece.u32();
    const ByteView bytes = piece.bytes();
    PROA_TRY(piece.finish("a piece of the backup"));
    if (bytes.empty() || crc32c(bytes) != checksum)
      return refused(Errc::protocol_error, "the backup arrived incomplete; try again");
    PROA_TRY(file.write(bytes));
    received += bytes.size();
    progress.show(received, meta.bytes);
  }
  PROA_TRY(file.finish());
  return meta;
}

/// The call that makes the leader restore the backup.
struct LastPiece {
  Server leader = {};
  SharedBytes body = {};
};

/// Sends all pieces but the last one. This changes no data.
Result<LastPiece> upload(AdminClient& client, BackupReader& file, CallKind kind) {
  PROA_TRY(const Server leader, client.reach_leader());
  const BackupMeta& meta = file.meta();
  const SharedBytes what =
      CallWriter{}.u64(meta.last.term.value).u64(meta.last.index.value).u64(meta.bytes).take();
  PROA_TRY(const SharedBytes begun, client.call(leader.address, kind, what, kPieceLimit));
  const std::uint64_t id = CallReader{begun}.u64();
  Progress progress{"restore", "bytes"};
  for (std::uint64_t sent = 0;;) {
    PROA_TRY(const SharedBytes piece, file.read(kCallPieceBytes));
    sent += piece.size();
    progress.show(sent, meta.bytes);
    const SharedBytes body = CallWriter{}.u64(id).u32(crc32c(piece)).bytes(piece).take();
    if (sent >= meta.bytes) return LastPiece{.leader = leader, .body = body};
    PROA_TRY(client.call(leader.address, CallKind::restore_piece, body, kPieceLimit));
  }
}

std::string text_of(const BackupMeta& meta) {
  return grouped(meta.bytes) + " bytes, everything up to index " + to_string(meta.last.index);
}

std::string json_of(std::string_view done, const std::string& path, const BackupMeta& meta) {
  return json::serialize(json::object{
      {"done", done}, {"file", path}, {"bytes", meta.bytes}, {"index", meta.last.index.value}});
}

Exit run_backup(const SnapshotOptions& flags, const std::string& path) {
  const ClusterOptions& options = *flags.cluster;
  return with_cluster(options, [&](AdminClient& client, const ClusterView&) {
    const auto done = back_up(client, path, flags.timeout);
    if (!done) return report(done.error());
    line(options.json ? json_of("backup", path, *done)
                      : "wrote " + path + ": " + text_of(*done) + "; read back and verified");
    return Exit::ok;
  });
}

std::string text_of_reset(const SharedBytes& answer) {
  const std::uint64_t milliseconds = CallReader{answer}.u64();
  if (milliseconds == 0) return "; the time of the log was not ahead of the leader's clock";
  return "; the time of the log moved back by " + grouped((milliseconds + 500) / 1000) + " s";
}

Exit run_restore(const SnapshotOptions& flags, const std::string& path, bool yes,
                 bool resets_time) {
  const ClusterOptions& options = *flags.cluster;
  auto file = BackupReader::open(path);
  if (!file) return report(file.error());
  return with_cluster(options, [&](AdminClient& client, const ClusterView& view) {
    std::string names;
    for (const MemberView& member : view.members)
      names += (names.empty() ? "" : ", ") + member.server.id.value;
    if (!yes || !options.json) {
      line("backup   " + path + ": " + text_of(file->meta()) + "\ncluster  " + names +
           "\n\nThis replaces all data of the cluster with the backup." +
           (resets_time ? "\nAll deadlines move back with the time of the log, to the leader's "
                          "clock. That clock must be right."
                        : ""));
    }
    if (!yes && !asks_for_yes()) {
      return report(Exit::refused, "not confirmed; nothing was changed",
                    "scripts confirm with --yes");
    }
    const auto last =
        upload(client, *file, resets_time ? CallKind::restore_and_reset_time : CallKind::restore);
    if (!last && resets_time && last.error().code == Errc::unsupported_protocol) {
      return report(Exit::failed, "the leader does not know --reset-time; nothing was changed",
                    "update the servers");
    }
    if (!last) return report(last.error());
    const auto done =
        wait_for_snapshot(client, last->leader, CallKind::restore_piece, last->body, flags.timeout);
    if (!done) {
      return report_change(
          done.error(), done.error().code == Errc::deadline
                            ? "keep clients away. The leader may still restore the backup; see its "
                              "log before you run proa restore again, with a longer --timeout"
                            : "keep clients away, start every server, then run proa restore again");
    }
    line(options.json ? json_of("restored", path, file->meta())
                      : "restored" + (resets_time ? text_of_reset(*done) : ""));
    return Exit::ok;
  });
}

Exit run_snapshot(const SnapshotOptions& flags, const std::string& name) {
  const ClusterOptions& options = *flags.cluster;
  return with_cluster(options, [&](AdminClient& client, const ClusterView& view) {
    const auto chosen = name.empty() ? client.reach_leader() : view.find(name);
    if (!chosen && name.empty()) return report(chosen.error(), Exit::no_leader);
    if (!chosen) return report_not_found(chosen.error());
    const auto answer = wait_for_snapshot(client, *chosen, CallKind::snapshot, {}, flags.timeout);
    const std::string& id = chosen->id.value;
    if (!answer && answer.error().code == Errc::nothing_new_to_snapshot) {
      line(options.json ? json::serialize(json::object{{"done", "nothing new"}, {"id", id}})
                        : "the newest snapshot of " + id + " has everything");
      return Exit::ok;
    }
    if (!answer) return report(answer.error());
    const std::uint64_t index = CallReader{*answer}.u64();
    line(options.json
             ? json::serialize(json::object{{"done", "snapshot"}, {"id", id}, {"index", index}})
             : id + " has a snapshot up to index " + std::to_string(index));
    return Exit::ok;
  });
}

}  // namespace

void add_backup(CLI::App& app, Run& run) {
  CLI::App* const backup =
      app.add_subcommand("backup", "Write all data of the running cluster to a file.");
  const auto options = add_snapshot_options(*backup);
  const auto path = std::make_shared<std::string>();
  backup->add_option("FILE", *path, "a new file")->required();
  backup->callback([&run, options, path] { run = [=] { return run_backup(*options, *path); }; });

  CLI::App* const restore = app.add_subcommand(
      "restore", "Replace all data of the running cluster with that of a backup.");
  const auto into = add_snapshot_options(*restore);
  const auto from = std::make_shared<std::string>();
  const auto yes = std::make_shared<bool>(false);
  const auto resets_time = std::make_shared<bool>(false);
  restore->add_option("FILE", *from, "written by proa backup")->required();
  restore->add_flag("--yes", *yes, "do not ask");
  restore->add_flag("--reset-time", *resets_time,
                    "after a clock was ahead: move the time of the log and all deadlines back");
  restore->callback([&run, into, from, yes, resets_time] {
    run = [=] { return run_restore(*into, *from, *yes, *resets_time); };
  });

  CLI::App* const snapshot = app.add_subcommand(
      "snapshot", "Have the leader, or NAME, take a snapshot and shorten its log.");
  const auto at = add_snapshot_options(*snapshot);
  const auto name = std::make_shared<std::string>();
  snapshot->add_option("NAME", *name, "name or id of a member");
  snapshot->callback([&run, at, name] { run = [=] { return run_snapshot(*at, *name); }; });
}

}  // namespace proa::cli
