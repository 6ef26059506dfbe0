#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <random>
#include <thread>

namespace {

std::chrono::milliseconds from_environment(const char* name, long otherwise) {
  const char* text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing calls setenv
  return std::chrono::milliseconds{text == nullptr ? otherwise : std::strtol(text, nullptr, 10)};
}

}  // namespace

/// Replaces the function of the C library. Each call takes SLOW_SYNC_MS longer: by default 1 ms, as
/// on a disk in the network of a cloud. One call in 500 also stalls for SLOW_SYNC_STALL_MS.
extern "C" int fdatasync(int fildes) {
  static const auto kDelay = from_environment("SLOW_SYNC_MS", 1);
  static const auto kStall = from_environment("SLOW_SYNC_STALL_MS", 0);
  thread_local std::minstd_rand draw{std::random_device{}()};
  std::this_thread::sleep_for(draw() % 500 == 0 ? kDelay + kStall : kDelay);
  return static_cast<int>(::syscall(SYS_fdatasync, fildes));
}
