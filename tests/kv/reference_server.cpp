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

#include "kv/integer.hpp"
#include "kv/replies.hpp"
#include "proa/base/assert.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kReady = "ready to accept connections";

std::filesystem::path path_of_program(const std::string& name) {
  using Path = std::filesystem::path;

  const char* const home = std::getenv("HOME");
  const char* const cache = std::getenv("XDG_CACHE_HOME");
  return (cache != nullptr ? cache : Path{home != nullptr ? home : ""} / ".cache") /
         "proa/peers/bin" / name;
}

/// Moves `at` behind one reply. False: it is incomplete.
bool skip_reply(std::string_view bytes, std::size_t& at) {
  const std::size_t end = bytes.find("\r\n", at);
  if (end == std::string_view::npos) return false;
  const char type = bytes[at];
  const std::int64_t count = parse_integer(bytes.substr(at + 1, end - at - 1)).value_or(-1);
  at = end + 2;
  if ((type == '$' || type == '=') && count >= 0) at += static_cast<std::size_t>(count) + 2;
  const bool has_elements = std::string_view{"*~>%"}.contains(type);
  for (std::int64_t left = type == '%' ? 2 * count : count; has_elements && left > 0; --left)
    if (!skip_reply(bytes, at)) return false;
  return at <= bytes.size();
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

bool ReferenceServer::is_installed(const std::string& program) {
  return std::filesystem::exists(path_of_program(program));
}

ReferenceServer::ReferenceServer(const std::string& program) {
  std::string name = (std::filesystem::temp_directory_path() / "proa-reference-XXXXXX").string();
  PROA_ASSERT(::mkdtemp(name.data()) != nullptr);
  directory_ = name;
  start(program);
  connect();
}

ReferenceServer::~ReferenceServer() {
  ::close(socket_);
  ::kill(process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

void ReferenceServer::start(const std::string& name) {
  const std::string program = path_of_program(name);
  std::vector<std::string> words = {
      name,       "--port", "0", "--unixsocket", directory_ + "/socket", "--dir",
      directory_, "--save", ""};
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
  ReplyBytes encoded;
  ReplyWriter writer{Protocol::resp2, &encoded};
  writer.array(words.size());
  for (const std::string& word : words)
    writer.bulk(word);
  const std::string& request = encoded.text;
  for (std::size_t sent = 0; sent < request.size();) {
    const ssize_t written = ::write(socket_, request.data() + sent, request.size() - sent);
    PROA_ASSERT(written > 0);
    sent += static_cast<std::size_t>(written);
  }
  std::array<char, 65536> buffer = {};
  for (;;) {
    if (std::size_t end = 0; skip_reply(received_, end)) {
      std::string bytes = received_.substr(0, end);
      received_.erase(0, end);
      if (!bytes.starts_with('>') || to_lower(words.front()).ends_with("subscribe")) return bytes;
      messages_.push_back(std::move(bytes));
      continue;
    }
    const ssize_t got = ::read(socket_, buffer.data(), buffer.size());
    PROA_ASSERT(got > 0);
    received_.append(buffer.data(), static_cast<std::size_t>(got));
  }
}

}  // namespace proa::kv
