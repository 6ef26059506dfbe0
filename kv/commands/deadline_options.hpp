#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/commands/call.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {

/// How an argument gives a time.
struct TimeForm {
  std::int64_t unit = 1;  ///< in milliseconds
  bool is_absolute = false;
  friend bool operator==(const TimeForm&, const TimeForm&) = default;
};
inline constexpr TimeForm kInSeconds{1000, false};
inline constexpr TimeForm kInMilliseconds{1, false};
inline constexpr TimeForm kAtSeconds{1000, true};
inline constexpr TimeForm kAtMilliseconds{1, true};

/// The form that this argument names: EX, PX, EXAT or PXAT.
std::optional<TimeForm> time_form_at(const Call& call, std::size_t at);
/// Nothing: it overflows. Never UnixTime{}, which stands for no deadline.
std::optional<UnixTime> deadline_from(std::int64_t time, TimeForm form, UnixTime now);
void invalid_expire_time(const Call& call);
/// From an argument that must be above 0, as for SET. Nothing: the error is written.
std::optional<UnixTime> positive_deadline(const Call& call, std::size_t at, TimeForm form);

// For the first key of the command, which exists. Both add the event.
void expire_at(const Call& call, UnixTime deadline);  ///< one that has passed deletes the key
bool remove_deadline(const Call& call, const Record& record);  ///< false: it has none

/// NX, XX, GT and LT. A key or field without a deadline counts as one that expires last.
struct DeadlineConditions {
  bool missing = false;
  bool present = false;
  bool later = false;
  bool earlier = false;

  bool take(const Call& call, std::size_t at);  ///< false: the argument is none of them
  bool allow(UnixTime next, UnixTime old) const {
    if (old == UnixTime{}) return !present && !later;
    return !missing && (!later || next > old) && (!earlier || next < old);
  }
};

/// One of EX, PX, EXAT, PXAT and a word like KEEPTTL. Each may be repeated, but not mixed.
class DeadlineOption {
 public:
  explicit DeadlineOption(std::string_view word) : word_(word) {}

  /// Moves `at` to the last argument of the option. False: there is none at `at`, or it contradicts
  /// an earlier one.
  bool take(const Call& call, std::size_t& at);
  bool has_word() const { return has_word_; }
  bool has_time() const { return form_.has_value(); }
  /// UnixTime{} without a time. Nothing: the error is written.
  std::optional<UnixTime> deadline(const Call& call) const {
    return form_ ? positive_deadline(call, time_at_, *form_) : UnixTime{};
  }

 private:
  std::string_view word_;
  bool has_word_ = false;
  std::optional<TimeForm> form_ = {};
  std::size_t time_at_ = 0;
};

}  // namespace proa::kv
