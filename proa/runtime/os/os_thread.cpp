#include "proa/runtime/os/os_thread.hpp"

#include <csignal>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::detail {
namespace {

/// The usual default of glibc. That of musl, 128 KiB, is too small for a state machine.
constexpr std::size_t kStackBytesMin = std::size_t{8} << 20;

void* run_body(void* argument) {
  const std::unique_ptr<Fn<void()>> body(static_cast<Fn<void()>*>(argument));
  (*body)();
  return nullptr;
}

bool create_thread(pthread_t& thread, Fn<void()>* body) {
  pthread_attr_t attributes = {};
  if (::pthread_attr_init(&attributes) != 0) return false;
  std::size_t stack_bytes = 0;
  ::pthread_attr_getstacksize(&attributes, &stack_bytes);
  if (stack_bytes < kStackBytesMin) ::pthread_attr_setstacksize(&attributes, kStackBytesMin);
  const BlockedSignals blocked;
  const bool created = ::pthread_create(&thread, &attributes, run_body, body) == 0;
  ::pthread_attr_destroy(&attributes);
  return created;
}

}  // namespace

BlockedSignals::BlockedSignals() {
  sigset_t all = {};
  ::sigfillset(&all);
  // A fault of this thread cannot go to another one. If it is blocked, no crash handler runs.
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS})
    ::sigdelset(&all, fault);
  ::pthread_sigmask(SIG_SETMASK, &all, &before_);
}

BlockedSignals::~BlockedSignals() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

OsThread::~OsThread() {
  if (!started_) return;
  if (::pthread_equal(thread_, ::pthread_self()) != 0) {
    ::pthread_detach(thread_);
  } else {
    join();
  }
}

void OsThread::join() {
  if (std::exchange(started_, false)) ::pthread_join(thread_, nullptr);
}

bool OsThread::start_detached(const char* name, Fn<void()> body) {
  OsThread thread;
  if (!thread.start(name, std::move(body))) return false;
  thread.started_ = false;
  ::pthread_detach(thread.thread_);
  return true;
}

bool OsThread::start(const char* name, Fn<void()> body) {
  PROA_ASSERT(!started_);
  auto argument = std::make_unique<Fn<void()>>(std::move(body));
  started_ = create_thread(thread_, argument.get());
  if (!started_) return false;
  [[maybe_unused]] const Fn<void()>* run_by_thread = argument.release();
  ::pthread_setname_np(thread_, name);
  return true;
}

}  // namespace proa::detail
