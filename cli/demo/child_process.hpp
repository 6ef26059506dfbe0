#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "proa/base/result.hpp"

namespace proa::cli {

/// A child process, killed when this program ends. Threads: one.
class ChildProcess {
 public:
  /// Appends its standard error to `error_file`.
  static Result<std::unique_ptr<ChildProcess>> start(const std::vector<std::string>& command,
                                                     const std::string& error_file);
  ~ChildProcess();  ///< kills it
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  /// Reads its standard output until a line that begins so. Errors: io_error, it ended before.
  Result<void> wait_for_line(std::string_view begin);
  void signal(int number) const;
  bool kill_and_wait();  ///< false: it had ended in another way

 private:
  ChildProcess(pid_t pid, int output) : pid_(pid), output_(output) {}

  pid_t pid_;   ///< 0: it has ended
  int output_;  ///< its standard output
};

/// The path of this program.
std::string own_path();

}  // namespace proa::cli
