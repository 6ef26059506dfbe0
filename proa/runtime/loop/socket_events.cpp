#include "proa/runtime/loop/socket_events.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <boost/system/system_error.hpp>
#include <cerrno>
#include <span>
#include <utility>
#include <vector>

#include "proa/base/assert.hpp"

namespace proa::detail {
namespace {

/// Without any other event, the end of a connection is reported once and not again and again.
constexpr std::uint32_t kNothingAwaited = EPOLLET;
constexpr std::uint32_t kEnded = EPOLLERR | EPOLLHUP;

UniqueFd opened(int file, const char* call) {
  if (file >= 0) return UniqueFd{file};
  throw boost::system::system_error{errno, boost::system::system_category(), call};
}

}  // namespace

bool WatchedSocket::open(std::shared_ptr<SocketEvents> events, UniqueFd socket) {
  PROA_ASSERT(!socket_.valid());
  socket_ = std::move(socket);
  if (!events->add(*this)) {
    socket_ = {};
    return false;
  }
  events_ = std::move(events);
  return true;
}

UniqueFd WatchedSocket::release() {
  if (events_ != nullptr) std::exchange(events_, nullptr)->remove(*this);
  readable_ = nullptr;
  writable_ = nullptr;
  return std::exchange(socket_, {});
}

void WatchedSocket::lower_priority() { events_->of_normal_priority_.erase(this); }

void WatchedSocket::when_readable(Fn<void()> callback) {
  PROA_ASSERT(!readable_);
  readable_ = std::move(callback);
  if ((awaited_ & EPOLLIN) == 0) await((awaited_ & EPOLLOUT) | EPOLLIN);
}

void WatchedSocket::when_writable(Fn<void()> callback) {
  PROA_ASSERT(!writable_);
  writable_ = std::move(callback);
  if ((awaited_ & EPOLLOUT) == 0) await((awaited_ & EPOLLIN) | EPOLLOUT);
}

void WatchedSocket::await(std::uint32_t events) {
  awaited_ = events == 0 ? kNothingAwaited : events;
  const bool changed = events_->control(EPOLL_CTL_MOD, socket_.get(), awaited_, this);
  PROA_ASSERT(changed);
}

// The timer and each wake are reported once, although they are never read.
SocketEvents::SocketEvents()
    : epoll_(opened(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")),
      timer_(
          opened(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK), "timerfd_create")),
      wake_(opened(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")) {
  const bool added = control(EPOLL_CTL_ADD, timer_.get(), EPOLLIN | EPOLLET, &timer_) &&
                     control(EPOLL_CTL_ADD, wake_.get(), EPOLLIN | EPOLLET, &wake_);
  if (!added)
    throw boost::system::system_error{errno, boost::system::system_category(), "epoll_ctl"};
}

void SocketEvents::wake() {
  const std::uint64_t one = 1;
  const ssize_t wrote = ::write(wake_.get(), &one, sizeof one);
  PROA_ASSERT(wrote == sizeof one);
}

void SocketEvents::set_timer(Instant due) {
  if (due >= timer_due_) return;
  timer_due_ = due;
  const Duration at = std::max(due.since_start, Duration{1});  // 0 would stop the timer
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(at);
  itimerspec once = {};
  once.it_value = {.tv_sec = seconds.count(), .tv_nsec = (at - seconds).count()};
  PROA_ASSERT(::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &once, nullptr) == 0);
}

bool SocketEvents::control(int operation, int file, std::uint32_t events, void* data) {
  epoll_event event = {};
  event.events = events;
  event.data.ptr = data;
  return ::epoll_ctl(epoll_.get(), operation, file, &event) == 0;
}

bool SocketEvents::add(WatchedSocket& socket) {
  socket.awaited_ = kNothingAwaited;
  if (!control(EPOLL_CTL_ADD, socket.get(), kNothingAwaited, &socket)) return false;
  of_normal_priority_.insert(&socket);
  if (++sockets_ == 1 && used_) used_();
  return true;
}

void SocketEvents::remove(WatchedSocket& socket) {
  // A child process may still have the socket, so that closing it here would not remove it.
  (void)control(EPOLL_CTL_DEL, socket.get(), 0, nullptr);
  for (epoll_event& event : std::span{ready_}.first(ready_count_))
    if (event.data.ptr == &socket) event.data.ptr = nullptr;
  of_normal_priority_.erase(&socket);
  if (--sockets_ == 0 && used_) used_();
}

void SocketEvents::find(int timeout_ms) {
  PROA_ASSERT(ready_count_ == 0);
  const int count = ::epoll_wait(epoll_.get(), ready_.data(), kEventsMax, timeout_ms);
  ready_count_ = static_cast<std::size_t>(std::max(count, 0));  // a signal may have ended the wait
}

/// Asks poll(), because epoll has one queue for all ready sockets. A second epoll would cost time
/// also while that queue is short. False: poll() failed or found too many; epoll reports them
/// later.
bool SocketEvents::find_of_normal_priority() {
  static_assert(POLLIN == EPOLLIN && POLLOUT == EPOLLOUT && (POLLERR | POLLHUP) == kEnded);
  std::vector<pollfd> files;
  files.reserve(of_normal_priority_.size());
  for (const WatchedSocket* const socket : of_normal_priority_) {
    const int events = (socket->readable_ ? POLLIN : 0) | (socket->writable_ ? POLLOUT : 0);
    files.push_back({.fd = socket->get(), .events = static_cast<short>(events), .revents = 0});
  }
  if (::poll(files.data(), files.size(), 0) < 0) return false;
  auto file = files.begin();
  for (WatchedSocket* const socket : of_normal_priority_) {
    const auto events = static_cast<std::uint32_t>((file++)->revents);
    if (events != 0 && ready_count_ < kEventsMax)
      ready_[ready_count_++] = {.events = events, .data = {.ptr = socket}};
  }
  return ready_count_ < kEventsMax;
}

std::size_t SocketEvents::handle() {
  const std::size_t events = call_ready();
  is_drained_ = events < kEventsMax;
  if (!is_drained_ && of_normal_priority_.size() < sockets_) {
    is_drained_ = find_of_normal_priority();
    call_ready();
  }
  return events;
}

std::size_t SocketEvents::call_ready() {
  for (epoll_event& event : std::span{ready_}.first(ready_count_))
    call(event);
  return std::exchange(ready_count_, 0);
}

/// A callback may close any socket, which takes its pointer out of `ready_`.
void SocketEvents::call(epoll_event& event) {
  if (event.data.ptr == &timer_) timer_due_ = Instant::never();
  if (event.data.ptr == &timer_ || event.data.ptr == &wake_) return;
  const auto call_once = [&event](std::uint32_t kind, Fn<void()> WatchedSocket::* callback) {
    auto* const socket = static_cast<WatchedSocket*>(event.data.ptr);
    if (socket == nullptr || (event.events & (kind | kEnded)) == 0) return;
    if (Fn<void()> taken = std::move(socket->*callback)) return taken();
    if ((socket->awaited_ & kind) != 0) socket->await(socket->awaited_ & ~kind);
  };
  call_once(EPOLLIN, &WatchedSocket::readable_);
  call_once(EPOLLOUT, &WatchedSocket::writable_);
}

}  // namespace proa::detail
