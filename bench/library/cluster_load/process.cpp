#include "bench/library/cluster_load/process.hpp"

#include <arpa/inet.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>
#include <thread>

namespace proa::bench {
namespace {

[[noreturn]] void die(const char* what) {
  std::perror(what);
  std::exit(1);
}

std::uint64_t status_field(const std::filesystem::path& folder, std::string_view name) {
  std::ifstream status{folder / "status"};
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with(name)) return std::stoull(line.substr(name.size()));
  }
  return 0;
}

double cpu_seconds_of(const std::filesystem::path& folder) {
  std::ifstream stat{folder / "stat"};
  std::string text;
  std::getline(stat, text);
  std::istringstream fields{text.substr(text.rfind(')') + 2)};
  std::string field;
  for (int i = 3; i <= 13; ++i)
    fields >> field;
  double user = 0;
  double system = 0;
  fields >> user >> system;
  return (user + system) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

}  // namespace

ProcessUsage usage_of(pid_t process) {
  const std::filesystem::path folder = "/proc/" + std::to_string(process);
  return {.cpu_seconds = cpu_seconds_of(folder), .peak_kib = status_field(folder, "VmHWM:")};
}

pid_t start_self(const std::vector<std::string>& arguments) {
  const pid_t child = fork();
  if (child < 0) die("fork");
  if (child > 0) return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // ends with its parent
  std::vector<char*> words;
  std::string self = "/proc/self/exe";
  words.push_back(self.data());
  std::vector<std::string> copy = arguments;
  for (std::string& argument : copy)
    words.push_back(argument.data());
  words.push_back(nullptr);
  execv(self.c_str(), words.data());
  die("execv");
}

void wait_for(pid_t child) {
  if (waitpid(child, nullptr, 0) != child) die("waitpid");
}

void stop(pid_t process) {
  kill(process, SIGKILL);
  waitpid(process, nullptr, 0);
}

void suspend(pid_t process, std::chrono::nanoseconds lasts) {
  if (kill(process, SIGSTOP) != 0) die("kill");
  std::this_thread::sleep_for(lasts);
  if (kill(process, SIGCONT) != 0) die("kill");
}

bool is_running(pid_t child) { return waitpid(child, nullptr, WNOHANG) == 0; }

/// The sockets stay open and never listen. So a server can bind their ports with SO_REUSEADDR, but
/// the system gives them to no connection of another process.
std::vector<std::uint16_t> free_ports(std::size_t count) {
  std::vector<std::uint16_t> ports;
  for (std::size_t i = 0; i < count; ++i) {
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) die("socket");
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    if (bind(fd, generic, size) != 0 || getsockname(fd, generic, &size) != 0) die("bind");
    const int yes = 1;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0) die("setsockopt");
    ports.push_back(ntohs(address.sin_port));
  }
  return ports;
}

}  // namespace proa::bench
