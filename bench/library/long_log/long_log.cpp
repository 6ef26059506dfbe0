// Writes a long log for one server, or starts a server with it and prints the time of the start as
// JSON. The commands have no snapshot, so the server applies all of them again.

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <chrono>
#include <cstdio>
#include <string>
#include <vector>

#include "bench/library/cluster_load/counting_fsm.hpp"
#include "proa/node/bootstrap.hpp"
#include "proa/runtime/disk_storage.hpp"
#include "proa/runtime/open.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa::bench {
namespace {

constexpr std::uint64_t kBatchEntriesMax = 1'000'000;
constexpr std::uint64_t kEntriesMax = 1'000'000'000;
constexpr std::size_t kCommandBytes = 250;

struct Arguments {
  std::string data = {};
  std::string address = "127.0.0.1:7401";
  std::uint64_t entries = 10'000'000;
  std::uint64_t batch_entries = 16384;
};

Config config_of_server() {
  Config config;
  config.local_id = {"n1"};
  config.snapshot_threshold = 2 * kEntriesMax;
  config.snapshot_threshold_bytes = std::uint64_t{1} << 60;
  config.lead_at_once_if_alone = true;
  return config;
}

Result<Configuration> cluster_of(const Arguments& arguments) {
  return parse_configuration("n1=" + arguments.address);
}

Result<void> write_log(const Arguments& arguments) {
  PROA_TRY(const Configuration cluster, cluster_of(arguments));
  PROA_TRY(const Storage storage, open_storage(arguments.data));
  LogStore& log = *storage.logs;
  PROA_TRY(bootstrap_cluster(
      config_of_server(), {.logs = log, .stable = *storage.stable, .snapshots = *storage.snapshots},
      cluster));
  const SharedBytes command = bytes_of(std::string(kCommandBytes, 'x'));
  const std::uint64_t last = 1 + arguments.entries;  // after the configuration
  for (std::uint64_t next = 2; next <= last;) {
    std::vector<NewEntry> batch;
    for (; next <= last && batch.size() < arguments.batch_entries; ++next)
      batch.push_back({.index = LogIndex{next}, .term = Term{1}, .data = command});
    PROA_TRY(log.write({.entries = EntryView{wire::encode_block(batch)}}));
    while (true) {
      PROA_TRY(const bool more, log.prepare());
      if (!more) break;
    }
  }
  return {};
}

Result<void> start(const Arguments& arguments) {
  const auto began = std::chrono::steady_clock::now();
  const auto seconds = [&] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  };
  const auto fsm = std::make_shared<CountingFsm>();
  PROA_TRY(const Configuration cluster, cluster_of(arguments));
  PROA_TRY(const auto raft, open(OpenOptions{.directory = arguments.data,
                                             .cluster = cluster,
                                             .config = config_of_server()},
                                 fsm));
  const double opened = seconds();
  PROA_TRY(raft->wait_leader().get());
  const double led = seconds();
  PROA_TRY(raft->barrier().get());
  const double applied = seconds();
  if (fsm->count() != arguments.entries) {
    return fail(Errc::corrupt, "the server applied " + std::to_string(fsm->count()) + " of " +
                                   std::to_string(arguments.entries) + " commands in " +
                                   arguments.data);
  }
  const boost::json::object times{
      {"open_seconds", opened}, {"leader_seconds", led}, {"applied_seconds", applied}};
  std::printf("%s\n", boost::json::serialize(times).c_str());
  return {};
}

}  // namespace
}  // namespace proa::bench

int main(int argc, char** argv) {
  proa::bench::Arguments arguments;
  CLI::App app{"A server with a long log"};
  app.add_option("--data", arguments.data, "data directory of the server")->required();
  app.add_option("--address", arguments.address, "HOST:PORT of the server");
  app.add_option("--entries", arguments.entries, "commands in the log")
      ->check(CLI::Range(std::uint64_t{1}, proa::bench::kEntriesMax));
  app.add_option("--batch-entries", arguments.batch_entries, "commands in one write of the log")
      ->check(CLI::Range(std::uint64_t{1}, proa::bench::kBatchEntriesMax));
  const CLI::App* write = app.add_subcommand("write", "write the log");
  app.add_subcommand("start", "start the server and print the seconds until each step");
  app.require_subcommand(1);
  CLI11_PARSE(app, argc, argv);
  const proa::Result<void> done =
      write->parsed() ? proa::bench::write_log(arguments) : proa::bench::start(arguments);
  return done ? 0 : proa::report(done.error());
}
