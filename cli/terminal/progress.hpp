#pragma once

#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <optional>

#include "cli/terminal/output.hpp"

namespace proa::cli {

/// Shows on a terminal how much is done.
class Progress {
 public:
  Progress(const char* what, const char* unit) : what_(what), unit_(unit) {}
  ~Progress() {
    if (shown_percent_) std::fputs("\n", stderr);
  }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void show(std::uint64_t done, std::uint64_t all) {
    const std::uint64_t percent = all == 0 ? 100 : done * 100 / all;
    if (::isatty(STDERR_FILENO) == 0 || percent == shown_percent_) return;
    shown_percent_ = percent;
    std::fprintf(stderr, "\r%-7s %3d %% of %s %s", what_, static_cast<int>(percent),
                 grouped(all).c_str(), unit_);
  }

 private:
  const char* what_;
  const char* unit_;
  std::optional<std::uint64_t> shown_percent_ = {};
};

}  // namespace proa::cli
