#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proa/base/time.hpp"

namespace proa::server {

/// Slows down the guessing of passwords. The failures of one source are answered one after the
/// other, each after kPause. A right password never waits. So a client could take a missing answer
/// for a refusal, and guess on with new connections: therefore a source with a long backlog may not
/// log in at all. A client that repeats an outdated password causes no such backlog. Threads: the
/// loop.
class FailedLogins {
 public:
  static constexpr Duration kPause = std::chrono::milliseconds{100};
  static constexpr int kFailuresWithoutPause = 4;
  static constexpr Duration kBacklogMax = std::chrono::seconds{60};
  /// For a repeated password, and for all sources beyond kSourcesMax.
  static constexpr Duration kShortBacklog = std::chrono::seconds{1};
  static constexpr std::size_t kSourcesMax = 4096;
  static constexpr Duration kLogPause = std::chrono::seconds{1};

  struct Source {
    std::string host = {};
    std::string user = {};  ///< empty for all that do not exist
    friend auto operator<=>(const Source&, const Source&) = default;
  };

  /// Then no password of this source may be checked.
  bool refuses(const Source& source, Instant now) const;
  /// Returns when the failure may be answered.
  Instant add(const Source& source, std::string_view password_hash, Instant now);
  /// Counts a failure. Nothing: it gets no line in the log. Otherwise: how many have got none since
  /// the last line.
  std::optional<std::uint64_t> count_for_log(Instant now);

 private:
  static constexpr std::size_t kRememberedPasswords = 4;

  struct Failures {
    Instant last_answer = {};
    std::vector<std::string> password_hashes = {};  ///< the latest
  };

  bool has_room(Instant now);

  std::map<Source, Failures> sources_ = {};
  std::optional<Instant> cleaned_at_ = {};
  std::optional<Instant> logged_at_ = {};
  std::uint64_t unlogged_ = 0;
};

}  // namespace proa::server
