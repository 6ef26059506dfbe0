#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/level1/command.hpp"
#include "kv/level1/data_commands.hpp"

// What the parsers of the data commands share.

namespace proa::server {

kv::Refusal syntax_error();
kv::Refusal no_integer();
kv::Refusal key_too_long();
kv::Refusal invalid_expire_time(std::string_view command);

bool keys_fit(Arguments keys);
DataRequest query_of_keys(kv::QueryKind kind, Arguments keys);

/// How a command gives a time.
struct TimeForm {
  kv::ExpiryKind kind = kv::ExpiryKind::after;
  std::int64_t milliseconds = 1;  ///< in one unit
};
inline constexpr TimeForm kSeconds{kv::ExpiryKind::after, 1000};
inline constexpr TimeForm kMilliseconds{kv::ExpiryKind::after, 1};
inline constexpr TimeForm kUnixSeconds{kv::ExpiryKind::at, 1000};
inline constexpr TimeForm kUnixMilliseconds{kv::ExpiryKind::at, 1};

/// std::nullopt: the time is too late to be counted.
std::optional<kv::Expiry> expiry_of(std::int64_t time, TimeForm form);

/// One of the options EX, PX, EXAT, PXAT and a word like KEEPTTL, which exclude each other.
class ExpiryOption {
 public:
  /// `word` stands for `meaning`.
  ExpiryOption(std::string_view word, kv::Expiry meaning) : word_(word), expiry_(meaning) {}

  /// Moves `at` to the last argument of the option. False: there is none at `at`, or it contradicts
  /// an earlier one.
  bool take(Arguments arguments, std::size_t& at);
  /// As the option says, or `otherwise`. `command` is for the error text.
  std::variant<kv::Expiry, kv::Refusal> value(std::string_view command, kv::Expiry otherwise) const;

 private:
  std::string_view word_;
  kv::Expiry expiry_;
  std::string_view chosen_ = {};
  std::optional<TimeForm> form_ = {};
  ByteView time_ = {};
};

}  // namespace proa::server
