#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <thread>

/// Replaces the function of the C library. Each call takes SLOW_SYNC_MS longer: by default 1 ms, as
/// on a disk in the network of a cloud.
extern "C" int fdatasync(int fildes) {
  static const std::chrono::milliseconds kDelay = [] {
    const char* text = std::getenv("SLOW_SYNC_MS");  // NOLINT(concurrency-mt-unsafe): no setenv
    return std::chrono::milliseconds{text == nullptr ? 1 : std::strtol(text, nullptr, 10)};
  }();
  std::this_thread::sleep_for(kDelay);
  return static_cast<int>(::syscall(SYS_fdatasync, fildes));
}
