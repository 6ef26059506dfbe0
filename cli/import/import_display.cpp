#include "cli/import/import_display.hpp"

#include <unistd.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <utility>

#include "cli/import/import_state.hpp"
#include "cli/terminal/output.hpp"

namespace proa::cli {

ImportDisplay::ImportDisplay(bool as_json)
    : as_json_(as_json), is_terminal_(!as_json && ::isatty(STDERR_FILENO) != 0) {}

void ImportDisplay::show_bytes(std::string_view phase, std::uint64_t done, std::uint64_t total) {
  if (!is_due(phase, total > 0 && done == total)) return;
  if (as_json_) {
    return line(boost::json::serialize(
        boost::json::object{{"phase", phase}, {"bytes", done}, {"bytes_total", total}}));
  }
  show(phase_ + " " +
       (total == 0 ? mebibytes(done)
                   : std::to_string(done * 100 / total) + " % of " + mebibytes(total)));
}

void ImportDisplay::show_lag(std::uint64_t offset, std::uint64_t behind, bool is_connected) {
  constexpr std::uint64_t kSmallLagBytes = std::uint64_t{1} << 20;
  has_caught_up_ |= behind <= kSmallLagBytes;
  const std::string_view connected = has_caught_up_ ? "following" : "catching up";
  if (!is_due(is_connected ? connected : "disconnected", /*is_last=*/false)) return;
  if (as_json_) {
    return line(boost::json::serialize(
        boost::json::object{{"phase", phase_}, {"offset", offset}, {"behind_bytes", behind}}));
  }
  show(phase_ + ": at offset " + grouped(offset) + ", " + grouped(behind) + " bytes behind");
}

bool ImportDisplay::is_due(std::string_view phase, bool is_last) {
  constexpr std::chrono::milliseconds kTerminalPause{200};
  constexpr std::chrono::milliseconds kLogPause{5000};
  const auto now = std::chrono::steady_clock::now();
  if (phase != phase_) {
    end_line();
    phase_ = phase;
  } else if (!is_last && now - shown_at_ < (is_terminal_ ? kTerminalPause : kLogPause)) {
    return false;
  }
  shown_at_ = now;
  return true;
}

void ImportDisplay::show(const std::string& text) {
  std::fputs((is_terminal_ ? "\r" + text + "\x1b[K" : text + "\n").c_str(), stderr);
  has_open_line_ = is_terminal_;
}

void ImportDisplay::note(std::string_view text) {
  end_line();
  std::fputs((std::string{text} + "\n").c_str(), stderr);
}

void ImportDisplay::warning(std::string_view text) {
  end_line();
  warn(text);
}

void ImportDisplay::end_line() {
  if (std::exchange(has_open_line_, false)) std::fputs("\n", stderr);
}

}  // namespace proa::cli
