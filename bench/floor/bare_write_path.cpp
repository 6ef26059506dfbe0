#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "bench/floor/cluster.hpp"
#include "bench/floor/probes.hpp"
#include "bench/floor/report.hpp"

namespace proa::bench {
namespace {

constexpr const char* kUsage =
    "bare_write_path [OPTION VALUE]...\n"
    "\n"
    "Measures the sockets and files of a replicated write without Raft: its lower bound.\n"
    "  --dir DIR       directory for the logs, on the disk to measure (default: here)\n"
    "  --rounds N      rounds for each number of commands, 0 for none (default: 2000)\n"
    "  --probes N      repetitions of each probe, 0 for none (default: 1000)\n"
    "  --commands ...  commands per round (default: 1,16,64,256,1024)\n"
    "  --bytes N       of a command (default: 256)\n"
    "  --at-least MS   more rounds follow until a run has lasted so many milliseconds\n"
    "  --log KIND      write past the page cache. recycled: over old bytes;\n"
    "                  prepared: also zeros for the next segment; new: to reserved space;\n"
    "                  ahead: to reserved space, with zeros after a write that reaches new blocks\n"
    "  --wire raft     encode and decode requests of hashicorp/raft, and compute checksums\n"
    "  --paced yes     --commands are commands a second, for the time of --at-least;\n"
    "                  the time of each command begins when it is due\n"
    "  --turns yes     after each run, print a line of JSON and wait for a byte of input\n"
    "  --json FILE     the same figures for programs\n";

struct Options {
  std::string directory = ".";
  Load load = {};
  std::size_t probes = 1000;
  std::string json = {};
  bool takes_turns = false;
};

std::size_t number_of(const std::string& text) {
  std::size_t number = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc{} || stopped != end) die("not a number: " + text);
  return number;
}

std::vector<std::size_t> numbers_of(std::string_view text) {
  std::vector<std::size_t> numbers;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    numbers.push_back(number_of(std::string{text.substr(0, comma)}));
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return numbers;
}

LogFile::Content log_of(std::string_view kind) {
  if (kind == "recycled") return LogFile::Content::recycled;
  if (kind == "prepared") return LogFile::Content::prepared;
  if (kind == "new") return LogFile::Content::reserved;
  if (kind == "ahead") return LogFile::Content::ahead;
  die(kUsage);
}

Options options_of(std::span<char*> arguments) {
  Options options;
  for (std::size_t at = 1; at < arguments.size(); at += 2) {
    const std::string_view name = arguments[at];
    if (at + 1 == arguments.size()) die(kUsage);
    const std::string value = arguments[at + 1];
    if (name == "--dir") {
      options.directory = value;
    } else if (name == "--rounds") {
      options.load.rounds = number_of(value);
    } else if (name == "--probes") {
      options.probes = number_of(value);
    } else if (name == "--commands") {
      options.load.commands = numbers_of(value);
    } else if (name == "--bytes") {
      options.load.command_bytes = number_of(value);
    } else if (name == "--at-least") {
      options.load.at_least = std::chrono::milliseconds{number_of(value)};
    } else if (name == "--log") {
      options.load.log = log_of(value);
    } else if (name == "--wire" && value == "raft") {
      options.load.encodes = true;
    } else if (name == "--paced" && value == "yes") {
      options.load.is_paced = true;
    } else if (name == "--turns" && value == "yes") {
      options.takes_turns = true;
    } else if (name == "--json") {
      options.json = value;
    } else {
      die(kUsage);
    }
  }
  return options;
}

/// A directory inside `parent`, removed at the end.
class WorkDirectory {
 public:
  explicit WorkDirectory(const std::string& parent) : path_(parent + "/bare_write_path-XXXXXX") {
    require(::mkdtemp(path_.data()) != nullptr, "make a directory");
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

void run(const Options& options) {
  const WorkDirectory directory(options.directory);
  std::vector<RoundResult> rounds;
  if (options.load.rounds > 0) {
    measure_rounds(directory.path(), options.load, [&](const RoundResult& result) {
      rounds.push_back(result);
      if (!options.takes_turns) return true;
      require(std::puts(as_json(result).c_str()) >= 0 && std::fflush(stdout) == 0, "print");
      return std::getchar() != EOF;
    });
  }
  std::vector<Probe> probes;
  if (options.probes > 0) probes = measure_probes(directory.path(), options.probes);
  std::fputs(as_table(rounds, probes).c_str(), stdout);
  if (options.json.empty()) return;
  std::ofstream file(options.json);
  file << as_json(rounds, probes);
  file.close();
  require(file.good(), "write the JSON file");
}

}  // namespace
}  // namespace proa::bench

int main(int argc, char** argv) {
  proa::bench::run(proa::bench::options_of({argv, static_cast<std::size_t>(argc)}));
  return 0;
}
