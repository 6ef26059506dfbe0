#include "tests/kv/reference_server.hpp"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "kv/limits.hpp"
#include "proa/base/assert.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kReady = "ready to accept connections";

/// redis-check-rdb is the same program: it is a server if it is started by the name redis-server.
std::string path_of_program() {
  const char* const path = std::getenv("PATH");
  std::istringstream folders{path == nullptr ? "" : path};
  for (std::string folder; std::getline(folders, folder, ':');) {
    for (const char* const name : {"redis-server", "redis-check-rdb"}) {
      const std::filesystem::path program = std::filesystem::path{folder} / name;
      std::error_code ignored;
      if (std::filesystem::exists(program, ignored)) return program.string();
    }
  }
  return {};
}

void wait_until_ready(int output) {
  std::string log;
  std::array<char, 4096> buffer = {};
  while (!to_lower(log).contains(kReady)) {
    const ssize_t got = ::read(output, buffer.data(), buffer.size());
    PROA_ASSERT(got > 0);  // redis-server has ended
    log.append(buffer.data(), static_cast<std::size_t>(got));
  }
}

}  // namespace

bool ReferenceServer::is_installed() { return !path_of_program().empty(); }

ReferenceServer::ReferenceServer() {
  std::string name = (std::filesystem::temp_directory_path() / "proa-reference-XXXXXX").string();
  PROA_ASSERT(::mkdtemp(name.data()) != nullptr);
  directory_ = name;
  start();
  connect();
}

ReferenceServer::~ReferenceServer() {
  ::close(socket_);
  ::kill(process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

void ReferenceServer::start() {
  // The same limit of a value as Proa's.
  const std::string program = path_of_program();
  std::vector<std::string> words = {"redis-server",
                                    "--port",
                                    "0",
                                    "--unixsocket",
                                    directory_ + "/socket",
                                    "--dir",
                                    directory_,
                                    "--save",
                                    "",
                                    "--appendonly",
                                    "no",
                                    "--rdbcompression",
                                    "no",
                                    "--proto-max-bulk-len",
                                    std::to_string(kValueBytesMax)};
  std::vector<char*> arguments;
  for (std::string& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  std::array<int, 2> output = {};
  PROA_ASSERT(::pipe(output.data()) == 0);
  process_ = ::fork();
  PROA_ASSERT(process_ >= 0);
  if (process_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::dup2(output[1], STDOUT_FILENO);
    ::close(output[0]);
    ::close(output[1]);
    ::execv(program.c_str(), arguments.data());
    ::_exit(127);
  }
  ::close(output[1]);
  wait_until_ready(output[0]);
  ::close(output[0]);
}

void ReferenceServer::connect() {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  const std::string path = directory_ + "/socket";
  PROA_ASSERT(path.size() < sizeof(address.sun_path));
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  socket_ = ::socket(AF_UNIX, SOCK_STREAM, 0);
  PROA_ASSERT(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) ==
              0);
}

std::string ReferenceServer::ask(const std::vector<std::string>& words) {
  const std::string request = resp::encode_request({words.begin(), words.end()});
  for (std::size_t sent = 0; sent < request.size();) {
    const ssize_t written = ::write(socket_, request.data() + sent, request.size() - sent);
    PROA_ASSERT(written > 0);
    sent += static_cast<std::size_t>(written);
  }
  std::array<char, 65536> buffer = {};
  for (;;) {
    const auto reply = resp::parse_reply(received_);
    PROA_ASSERT(reply.has_value());
    if (reply->has_value()) {
      std::string bytes = received_.substr(0, (*reply)->bytes);
      received_.erase(0, bytes.size());
      return bytes;
    }
    const ssize_t got = ::read(socket_, buffer.data(), buffer.size());
    PROA_ASSERT(got > 0);
    received_.append(buffer.data(), static_cast<std::size_t>(got));
  }
}

}  // namespace proa::kv
