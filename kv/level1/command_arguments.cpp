#include "kv/level1/command_arguments.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kv/integer.hpp"
#include "kv/level1/limits.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/error_text.hpp"

namespace proa::server {
namespace {

constexpr std::array<std::pair<std::string_view, TimeForm>, 4> kTimeOptions = {
    {{"EX", kSeconds}, {"PX", kMilliseconds}, {"EXAT", kUnixSeconds}, {"PXAT", kUnixMilliseconds}}};

}  // namespace

bool same_word(ByteView argument, std::string_view word) {
  return equal_ignoring_case(text_of(argument), word);
}

kv::Refusal syntax_error() { return {kSyntaxError}; }

kv::Refusal no_integer() { return {kNoInteger}; }

kv::Refusal key_too_long() {
  return {"ERR the key is longer than " + std::to_string(kv::kKeyBytesMax) + " bytes"};
}

kv::Refusal invalid_expire_time(std::string_view command) {
  return {"ERR invalid expire time in '" + std::string{command} + "' command"};
}

bool keys_fit(Arguments keys) {
  return std::ranges::all_of(keys,
                             [](const SharedBytes& key) { return key.size() <= kv::kKeyBytesMax; });
}

DataRequest query_of_keys(kv::QueryKind kind, Arguments keys) {
  if (!keys_fit(keys)) return key_too_long();
  return kv::Query{.kind = kind, .keys = {keys.begin(), keys.end()}};
}

std::optional<kv::Expiry> expiry_of(std::int64_t time, TimeForm form) {
  kv::Expiry expiry{.kind = form.kind};
  if (__builtin_mul_overflow(time, form.milliseconds, &expiry.milliseconds)) return std::nullopt;
  const bool too_late =
      form.kind == kv::ExpiryKind::after && expiry.milliseconds > kv::kDurationMax;
  if (too_late) return std::nullopt;
  return expiry;
}

bool ExpiryOption::take(Arguments arguments, std::size_t& at) {
  const auto may_be = [this](std::string_view word) { return chosen_.empty() || chosen_ == word; };
  if (same_word(arguments[at], word_)) {
    if (!may_be(word_)) return false;
    chosen_ = word_;
    return true;
  }
  for (const auto& [word, form] : kTimeOptions) {
    if (!same_word(arguments[at], word)) continue;
    if (!may_be(word) || at + 1 == arguments.size()) return false;
    chosen_ = word;
    form_ = form;
    time_ = arguments[++at];
    return true;
  }
  return false;
}

std::variant<kv::Expiry, kv::Refusal> ExpiryOption::value(std::string_view command,
                                                          kv::Expiry otherwise) const {
  if (!form_) return chosen_.empty() ? otherwise : expiry_;
  const auto time = kv::parse_integer(text_of(time_));
  if (!time) return no_integer();
  const auto expiry = *time > 0 ? expiry_of(*time, *form_) : std::nullopt;
  if (!expiry) return invalid_expire_time(command);
  return *expiry;
}

}  // namespace proa::server
