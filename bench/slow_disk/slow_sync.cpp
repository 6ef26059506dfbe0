#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <thread>

/// Replaces the function of the C library. A disk in the network of a cloud takes about so long.
extern "C" int fdatasync(int fildes) {
  std::this_thread::sleep_for(std::chrono::milliseconds{1});
  return static_cast<int>(::syscall(SYS_fdatasync, fildes));
}
