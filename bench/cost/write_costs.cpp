// Counts what a write costs: bytes written to the disk, calls of the system, allocations. A fixed
// number of rounds on three durable servers in this process; none of the figures is a time. Prints
// one line of JSON for each number of clients. costs_test.py compares them with stored ones.

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <future>
#include <string>
#include <vector>

#include "bench/cost/counted_calls.hpp"
#include "bench/library/cluster_load/process.hpp"
#include "bench/library/cluster_load/server.hpp"

namespace proa::bench {
namespace {

namespace json = boost::json;

constexpr std::size_t kServers = 3;

struct Arguments {
  std::string data = {};
  std::vector<std::size_t> clients = {1, 16, 256};
  std::size_t rounds = 4096;
  std::size_t command_bytes = 256;
  bool at_follower = false;
};

/// The bytes that this process has sent to disks. The journal of the file system is not in them.
std::uint64_t disk_bytes() {
  std::ifstream counters{"/proc/self/io"};
  std::string name;
  std::uint64_t value = 0;
  while (counters >> name >> value) {
    if (name == "write_bytes:") return value;
  }
  return 0;
}

/// Each client proposes its next command when the last one has completed, until all are done.
class FixedLoad {
 public:
  FixedLoad(RunningServer& server, std::size_t command_bytes, std::size_t commands)
      : server_(server), command_(bytes_of(std::string(command_bytes, 'x'))), left_(commands) {}

  /// Returns how many commands failed.
  std::size_t run(std::size_t clients) {
    clients_ = clients;
    server_.runtime->loop().post([this, clients] {
      for (std::size_t client = 0; client < clients; ++client)
        propose();
    });
    done_.get_future().wait();
    return errors_;
  }

 private:
  void propose() {  // on the loop
    if (left_ == 0) {
      if (--clients_ == 0) done_.set_value();
      return;
    }
    --left_;
    server_.raft->apply(command_).then([this](const Result<Applied>& applied) {
      if (!applied) ++errors_;
      propose();
    });
  }

  RunningServer& server_;
  const SharedBytes command_;
  std::size_t left_;
  std::size_t errors_ = 0;
  std::size_t clients_ = 0;  ///< with an open command
  std::promise<void> done_;
};

Result<json::object> measure(const Arguments& arguments, std::size_t clients) {
  const std::uint64_t bytes_before = disk_bytes();
  const std::size_t commands = clients * arguments.rounds;
  CallCounts calls;
  std::uint64_t batches = 0;
  {
    std::string configuration;
    const std::vector<std::uint16_t> ports = free_ports(kServers);
    for (std::size_t i = 0; i < kServers; ++i) {
      configuration +=
          (i == 0 ? "n" : ",n") + std::to_string(i + 1) + "=127.0.0.1:" + std::to_string(ports[i]);
    }
    std::vector<RunningServer> servers;
    for (std::size_t i = kServers; i > 0; --i) {  // the leader last
      const std::string id = "n" + std::to_string(i);
      PROA_TRY(RunningServer server, start_server({.id = id,
                                                   .servers = configuration,
                                                   .data = arguments.data + "/" + id,
                                                   .leads = i == 1,
                                                   .forwards = arguments.at_follower}));
      servers.push_back(std::move(server));
    }
    RunningServer& leader = servers.back();
    PROA_TRY(wait_until_leading(*leader.raft));
    const CallCounts calls_before = calls_so_far();
    const std::uint64_t batches_before = leader.log->counters().batches;
    RunningServer& called = arguments.at_follower ? servers.front() : leader;
    const std::size_t errors = FixedLoad(called, arguments.command_bytes, commands).run(clients);
    calls = calls_so_far() - calls_before;
    batches = leader.log->counters().batches - batches_before;
    if (errors > 0) return fail(Errc::io_error, std::to_string(errors) + " commands failed");
  }  // the servers have ended, with all that they prepared
  const auto per_command = [&](std::uint64_t count) {
    return static_cast<double>(count) / static_cast<double>(commands);
  };
  const double payload = static_cast<double>(kServers * commands * arguments.command_bytes);
  return json::object{
      {"clients", clients},
      {"commands", commands},
      {"disk_bytes_per_payload_byte", static_cast<double>(disk_bytes() - bytes_before) / payload},
      {"commands_per_round", 1 / per_command(batches)},
      {"allocations_per_command", per_command(calls.allocations)},
      {"system_calls_per_command", per_command(calls.system_calls())},
      {"file_writes_per_command", per_command(calls.writes)},
      {"syncs_per_command", per_command(calls.syncs)},
      {"sends_per_command", per_command(calls.sends)},
      {"receives_per_command", per_command(calls.receives)},
      {"waits_per_command", per_command(calls.waits)}};
}

int run(Arguments arguments) {
  const std::filesystem::path folder =
      std::filesystem::path{arguments.data} / ("write-costs-" + std::to_string(getpid()));
  arguments.data = folder.string();
  int status = 0;
  for (const std::size_t clients : arguments.clients) {
    const Result<json::object> costs = measure(arguments, clients);
    std::error_code ignored;  // leftovers are in the folder that the caller named
    std::filesystem::remove_all(folder, ignored);
    if (!costs) {
      std::fprintf(stderr, "write_costs: %s\n", to_string(costs.error()).c_str());
      status = 1;
      break;
    }
    std::printf("%s\n", json::serialize(*costs).c_str());
    std::fflush(stdout);
  }
  return status;
}

}  // namespace
}  // namespace proa::bench

int main(int argc, char** argv) {
  proa::bench::Arguments arguments;
  CLI::App app{"Counts what a replicated write costs, without a clock"};
  app.add_option("--data", arguments.data, "folder for the servers' data")->required();
  app.add_option("--clients", arguments.clients, "numbers of clients, one run each")
      ->delimiter(',');
  app.add_option("--rounds", arguments.rounds, "commands of each client");
  app.add_option("--bytes", arguments.command_bytes, "bytes of a command");
  app.add_flag("--at-follower", arguments.at_follower, "a follower forwards the commands");
  CLI11_PARSE(app, argc, argv);
  return proa::bench::run(std::move(arguments));
}
