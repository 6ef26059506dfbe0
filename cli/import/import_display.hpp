#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace proa::cli {

/// Shows what an import does, on standard error: in one line of a terminal, or else in a new line
/// for each phase and every few seconds. Threads: one.
class ImportDisplay {
 public:
  /// With `as_json` each such line is an object on standard output.
  explicit ImportDisplay(bool as_json);
  ~ImportDisplay() { end_line(); }
  ImportDisplay(const ImportDisplay&) = delete;
  ImportDisplay& operator=(const ImportDisplay&) = delete;

  /// `total`: 0 if it is not known.
  void show_bytes(std::string_view phase, std::uint64_t done, std::uint64_t total);
  /// `offset` is committed; `behind` bytes more have arrived.
  void show_lag(std::uint64_t offset, std::uint64_t behind, bool is_connected);
  void note(std::string_view text);
  void warning(std::string_view text);
  void end_line();  ///< comes before other output

 private:
  bool is_due(std::string_view phase, bool is_last);
  void show(const std::string& text);

  bool as_json_;
  bool is_terminal_;
  bool has_open_line_ = false;
  bool has_caught_up_ = false;
  std::string phase_ = {};
  std::chrono::steady_clock::time_point shown_at_ = {};
};

}  // namespace proa::cli
