#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

/// The system calls of the bare write path. After a failure the process prints the reason and
/// exits.
namespace proa::bench {

using Nanoseconds = std::chrono::nanoseconds;

Nanoseconds now();       ///< monotonic
Nanoseconds cpu_time();  ///< that this process has used so far

[[noreturn]] void die(const std::string& what);
void require(bool done, const char* what);  ///< exits with the text of errno

/// Owns a file descriptor.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept;
  Fd& operator=(Fd&& other) noexcept;
  Fd(const Fd&) = delete;
  Fd& operator=(const Fd&) = delete;
  ~Fd();
  int get() const { return fd_; }

 private:
  int fd_ = -1;
};

/// A loopback TCP connection without delay; both ends non-blocking.
struct Connection {
  Fd here;
  Fd there;
};
Connection loopback_connection();

class Epoll {
 public:
  Epoll();
  void add(int fd, std::uint32_t events);
  void change(int fd, std::uint32_t events);
  std::vector<int> wait();  ///< descriptors that are ready

 private:
  Fd fd_;
};

/// Returns the number of bytes, 0 if it would block.
std::size_t try_read(int fd, std::span<std::byte> buffer);
std::size_t try_write(int fd, std::span<const std::byte> bytes);

/// The permilles 0 to 999, in microseconds.
std::vector<double> permilles_of(std::vector<Nanoseconds> durations);

}  // namespace proa::bench
