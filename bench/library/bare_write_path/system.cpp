#include "bench/library/bare_write_path/system.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <utility>

namespace proa::bench {

Nanoseconds now() { return std::chrono::steady_clock::now().time_since_epoch(); }

void die(const std::string& what) {
  std::fprintf(stderr, "%s\n", what.c_str());
  std::exit(1);
}

void require(bool done, const char* what) {
  if (!done) die(std::string("cannot ") + what + ": " + std::strerror(errno));
}

Fd::Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
Fd& Fd::operator=(Fd&& other) noexcept {
  std::swap(fd_, other.fd_);
  return *this;
}
Fd::~Fd() {
  if (fd_ >= 0) ::close(fd_);
}

Nanoseconds cpu_time() {
  timespec used = {};
  require(::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0, "read the processor time");
  return std::chrono::seconds{used.tv_sec} + Nanoseconds{used.tv_nsec};
}

Connection loopback_connection() {
  const Fd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  require(::bind(listener.get(), generic, size) == 0, "bind");
  require(::listen(listener.get(), 1) == 0, "listen");
  require(::getsockname(listener.get(), generic, &size) == 0, "read the port");
  Connection made;
  made.here = Fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  require(::connect(made.here.get(), generic, size) == 0, "connect");
  made.there = Fd(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  for (const int fd : {made.here.get(), made.there.get()}) {
    const int on = 1;
    require(::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "set no delay");
    require(::fcntl(fd, F_SETFL, O_NONBLOCK) == 0, "set non-blocking");
  }
  return made;
}

Epoll::Epoll() : fd_(::epoll_create1(EPOLL_CLOEXEC)) { require(fd_.get() >= 0, "make an epoll"); }

void Epoll::add(int fd, std::uint32_t events) {
  epoll_event event = {.events = events, .data = {.fd = fd}};
  require(::epoll_ctl(fd_.get(), EPOLL_CTL_ADD, fd, &event) == 0, "watch");
}

void Epoll::change(int fd, std::uint32_t events) {
  epoll_event event = {.events = events, .data = {.fd = fd}};
  require(::epoll_ctl(fd_.get(), EPOLL_CTL_MOD, fd, &event) == 0, "watch");
}

std::vector<int> Epoll::wait() {
  std::array<epoll_event, 16> events = {};
  const int count = ::epoll_wait(fd_.get(), events.data(), events.size(), -1);
  require(count > 0, "wait");
  std::vector<int> ready;
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count)))
    ready.push_back(event.data.fd);
  return ready;
}

std::size_t try_read(int fd, std::span<std::byte> buffer) {
  const ssize_t got = ::recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got == 0) die("the other process has exited");
  if (got < 0 && errno == EAGAIN) return 0;
  require(got > 0, "read");
  return static_cast<std::size_t>(got);
}

std::size_t try_write(int fd, std::span<const std::byte> bytes) {
  const ssize_t sent = ::send(fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0 && errno == EAGAIN) return 0;
  require(sent > 0, "write");
  return static_cast<std::size_t>(sent);
}

std::vector<double> permilles_of(std::vector<Nanoseconds> durations) {
  std::sort(durations.begin(), durations.end());
  std::vector<double> permilles;
  for (std::size_t permille = 0; permille < 1000; ++permille) {
    const auto value = durations[durations.size() * permille / 1000];
    permilles.push_back(static_cast<double>(value.count()) / 1000.0);
  }
  return permilles;
}

}  // namespace proa::bench
