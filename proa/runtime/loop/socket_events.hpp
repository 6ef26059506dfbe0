#pragma once

#include <sys/epoll.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>

#include "proa/base/fn.hpp"
#include "proa/base/time.hpp"
#include "proa/runtime/os/unique_fd.hpp"

namespace proa::detail {

class SocketEvents;

/// A socket, or another file that epoll takes. Threads: the loop.
class WatchedSocket {
 public:
  WatchedSocket() = default;
  ~WatchedSocket() { (void)release(); }
  WatchedSocket(const WatchedSocket&) = delete;
  WatchedSocket& operator=(const WatchedSocket&) = delete;

  /// False: the system has no memory or no place for it; see errno.
  [[nodiscard]] bool open(std::shared_ptr<SocketEvents> events, UniqueFd socket);
  /// Drops the callbacks. The socket is closed unless the caller keeps it.
  UniqueFd release();
  int get() const { return socket_.get(); }
  void lower_priority();  ///< after open(); see TcpOptions::low_priority

  /// Each runs `callback` once: when there is something to read or room to write, or when the
  /// socket has ended or failed. The callback may destroy this object.
  void when_readable(Fn<void()> callback);
  void when_writable(Fn<void()> callback);

 private:
  friend class SocketEvents;
  void await(std::uint32_t events);

  std::shared_ptr<SocketEvents> events_ = {};
  UniqueFd socket_ = {};
  std::uint32_t awaited_ = 0;  ///< what epoll reports
  Fn<void()> readable_ = {};
  Fn<void()> writable_ = {};
};

/// What the loop waits for: sockets, a timer and wakes from other threads. Sockets stay registered
/// between two waits. Asio would register them anew and look for input twice in a turn, which costs
/// system calls. Threads: the loop, except wake().
class SocketEvents {
 public:
  /// Events found at once. If there were as many, there may be more.
  static constexpr std::size_t kEventsMax = 192;

  SocketEvents();  ///< throws boost::system::system_error if the process has too many open files

  void wait() { find(-1); }  ///< until there is an event; call handle() next
  /// Calls the sockets that the last wait found ready, and returns the number of its events.
  /// After kEventsMax events, the ready sockets of normal priority pass those of low priority.
  std::size_t handle();
  std::size_t check() {  ///< handles what is ready now
    find(0);
    return handle();
  }
  /// The last handle() has called all ready sockets of normal priority.
  bool is_drained() const { return is_drained_; }

  /// Ends a wait at `due`, unless it ends earlier for another timer.
  void set_timer(Instant due);
  Instant timer_due() const { return timer_due_; }
  void wake();  ///< ends a wait, also the next one

  /// Runs when the first socket is opened and when the last one is closed.
  void when_used(Fn<void()> callback) { used_ = std::move(callback); }
  bool has_sockets() const { return sockets_ > 0; }
  int epoll() const { return epoll_.get(); }

 private:
  friend class WatchedSocket;

  void find(int timeout_ms);
  bool find_of_normal_priority();
  std::size_t call_ready();
  void call(epoll_event& event);
  [[nodiscard]] bool add(WatchedSocket& socket);
  void remove(WatchedSocket& socket);
  [[nodiscard]] bool control(int operation, int file, std::uint32_t events, void* data);

  UniqueFd epoll_;
  UniqueFd timer_;
  UniqueFd wake_;
  Instant timer_due_ = Instant::never();
  std::size_t sockets_ = 0;
  std::set<WatchedSocket*> of_normal_priority_ = {};
  Fn<void()> used_ = {};
  std::array<epoll_event, kEventsMax> ready_ = {};
  std::size_t ready_count_ = 0;  ///< of `ready_`, until they are handled
  bool is_drained_ = true;
};

}  // namespace proa::detail
