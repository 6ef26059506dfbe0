// Measures the sockets and files of a replicated write without Raft. It takes its load and prints
// its figures as cluster_load does.

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <format>
#include <string>
#include <system_error>

#include "bench/library/bare_write_path/cluster.hpp"

namespace proa::bench {
namespace {

/// A directory inside `parent`, removed at the end.
class WorkDirectory {
 public:
  explicit WorkDirectory(const std::string& parent) : path_(parent + "/bare_write_path-XXXXXX") {
    require(::mkdtemp(path_.data()) != nullptr, "make a directory in the folder of --data");
  }
  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;
  ~WorkDirectory() {
    std::error_code ignored;  // leftovers do no harm
    std::filesystem::remove_all(path_, ignored);
  }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

std::string as_json(const RunResult& result) {
  std::string permilles;
  for (const double time : result.permilles_us)
    permilles += std::format("{}{:.1f}", permilles.empty() ? "" : ", ", time);
  return std::format(
      R"({{"commits": {}, "commits_per_second": {:.1f}, "cpu_us_per_commit": {:.4f}, )"
      R"("permilles_us": [{}]}})",
      result.commits, result.commits_per_second, result.cpu_us_per_commit, permilles);
}

}  // namespace
}  // namespace proa::bench

int main(int argc, char** argv) {
  using namespace proa::bench;
  std::string data;
  Load load;
  bool takes_turns = false;
  CLI::App app{"The sends and syncs of three servers on loopback, without Raft"};
  app.add_option("--data", data, "folder for the logs")->required();
  app.add_option("--clients", load.clients, "commands in a round, one run each")
      ->delimiter(',')
      ->check(CLI::PositiveNumber);
  app.add_option("--seconds", load.seconds, "measured time of a run")->check(CLI::PositiveNumber);
  app.add_option("--warm-up", load.warm_up, "seconds before it")->check(CLI::NonNegativeNumber);
  app.add_flag("--paced", load.is_paced, "--clients are commands a second");
  app.add_flag("--direct", load.is_direct, "write past the page cache");
  app.add_flag("--turns", takes_turns, "after each run, wait for a byte of input");
  CLI11_PARSE(app, argc, argv);
  const WorkDirectory directory(data);
  measure_runs(directory.path(), load, [&](const RunResult& result) {
    require(std::puts(as_json(result).c_str()) >= 0 && std::fflush(stdout) == 0, "print");
    return !takes_turns || std::getchar() != EOF;
  });
  return 0;
}
