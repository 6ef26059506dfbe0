#include "kv/level1/step_parser.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "kv/integer.hpp"
#include "kv/rdb/dump.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv::level1 {
namespace {

/// Reads arguments into a step, and keeps the first error.
class StepParser {
 public:
  StepParser(std::string_view name, std::span<const std::string_view> args, Step step,
             SharedBytes& restored)
      : name_(name), args_(args), step_(std::move(step)), restored_(restored) {}

  // Each takes the next argument.
  void key() { step_.keys.push_back(next()); }
  void value() { step_.values.push_back(next()); }
  void number() { step_.numbers[0] = integer(next()); }
  void second_number() { step_.numbers[1] = integer(next()); }
  void negated() {
    number();
    if (step_.numbers[0] == INT64_MIN) return refuse("ERR decrement would overflow");
    step_.numbers[0] = -step_.numbers[0];
  }
  void offset() {
    number();
    if (step_.numbers[0] < 0) refuse("ERR offset is out of range");
  }
  void pattern() {
    step_.text = next();
    if (step_.text == "*") step_.text.reset();
  }
  /// The name of the command tells the unit.
  void lifetime() { positive_time(next(), name_.starts_with('p') ? 1 : 1000); }

  // Each takes all other arguments.
  void keys() {
    while (has_more())
      key();
  }
  void pairs() {
    if (args_.size() % 2 == 0) return wrong_arity();
    for (; has_more(); value())
      key();
  }

  void set_options() {
    while (has_more()) {
      if (take("GET")) {
        step_.flags |= flag::kReplyOldValue;
      } else if (take("NX")) {
        choose(flag::kCondition, flag::kIfMissing);
      } else if (take("XX")) {
        choose(flag::kCondition, flag::kIfPresent);
      } else if (take("KEEPTTL")) {
        choose(flag::kExpiry, flag::kKeep);
      } else if (!take_comparison() && !take_time()) {
        return syntax_error();
      }
    }
    if (unit_ != 0) positive_time(time_, unit_);
  }

  void getex_options() {
    if (!has_more()) step_ = {.kind = Kind::value, .keys = step_.keys};
    bool persists = false;
    while (has_more()) {
      const bool is_persist = take("PERSIST");
      persists = persists || is_persist;
      if ((!is_persist && !take_time()) || (persists && unit_ != 0)) return syntax_error();
    }
    if (unit_ != 0) positive_time(time_, unit_);
  }

  void delex_options() {
    if (args_.size() != 2 && args_.size() != 4) return wrong_arity();
    if (has_more() && !take_comparison()) syntax_error();
  }

  void expire_options() {
    const std::string_view time = next();
    while (has_more()) {
      const bool is_known = take_flag("NX", flag::kIfMissing) ||
                            take_flag("XX", flag::kIfPresent) || take_flag("GT", flag::kIfLater) ||
                            take_flag("LT", flag::kIfEarlier);
      if (!is_known) return refuse("ERR Unsupported option " + std::string{next().substr(0, 128)});
    }
    if (step_.has(flag::kIfMissing) && step_.has(~(flag::kIfMissing | flag::kExpiry)))
      refuse("ERR NX and XX, GT or LT options at the same time are not compatible");
    if (step_.has(flag::kIfLater) && step_.has(flag::kIfEarlier))
      refuse("ERR GT and LT options at the same time are not compatible");
    set_time(integer(time), name_.starts_with('p') ? 1 : 1000);
  }

  void lcs_options() {
    constexpr unsigned kLength = 1, kRanges = 2, kSizes = 4;
    while (has_more()) {
      if (take_with_value("MINMATCHLEN")) {
        number();
      } else if (!take_flag("LEN", kLength) && !take_flag("IDX", kRanges) &&
                 !take_flag("WITHMATCHLEN", kSizes)) {
        return syntax_error();
      }
    }
    if (step_.has(kLength) && step_.has(kRanges))
      refuse("ERR If you want both the length and indexes, please just use IDX.");
    if (step_.has(kLength)) step_.kind = Kind::common_length;
    if (step_.has(kRanges))
      step_.kind = step_.has(kSizes) ? Kind::common_ranges_with_sizes : Kind::common_ranges;
  }

  void copy_options() {
    while (has_more()) {
      if (take_with_value("DB")) {
        if (integer(next()) != 0) needs_level_2_ = true;
      } else if (!take_flag("REPLACE", flag::kReplace)) {
        return syntax_error();
      }
    }
    if (args_[1] == args_[2] && !needs_level_2_)
      refuse("ERR source and destination objects are the same");
  }

  void scan_options() {
    const std::string_view text = next();
    std::uint64_t cursor = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), cursor);
    if (error != std::errc{} || end != text.end()) refuse("ERR invalid cursor");
    step_.numbers = {static_cast<std::int64_t>(cursor), 10};
    while (has_more()) {
      if (take_with_value("MATCH")) {
        pattern();
      } else if (take_with_value("COUNT")) {
        second_number();
        if (step_.numbers[1] < 1) syntax_error();
      } else if (!take_with_value("TYPE")) {
        return syntax_error();
      } else if (!equal_ignoring_case(next(), "string")) {
        step_.numbers[0] = static_cast<std::int64_t>(kScanEnd);
      }
    }
  }

  void flush_options() {
    if (!take("ASYNC")) take("SYNC");
    if (has_more()) syntax_error();
  }

  void memory_options() {
    while (has_more()) {
      if (!take_with_value("SAMPLES") || integer(next()) < 0) return syntax_error();
    }
  }

  void restore_options() {
    const std::string_view time = next();
    const std::string_view dump = next();
    step_.flags = flag::kAfter;
    while (has_more()) {
      if (take_with_value("IDLETIME") || take_with_value("FREQ")) {
        integer(next());  // they have no effect
      } else if (!take_flag("REPLACE", flag::kReplace) && !take_flag("ABSTTL", flag::kAt)) {
        return syntax_error();
      }
    }
    const std::int64_t milliseconds = integer(time);
    if (milliseconds < 0) refuse("ERR Invalid TTL value, must be >= 0");
    if (milliseconds == 0) step_.flags &= ~flag::kExpiry;
    set_time(milliseconds, 1);
    const Result<Value> value = value_of_dump(dump);
    if (!value) return refuse(value.error().detail);
    needs_level_2_ = !std::holds_alternative<SharedBytes>(*value);
    if (!needs_level_2_) restored_ = std::get<SharedBytes>(*value);
    step_.values = {text_of(restored_)};
  }

  std::variant<Step, Refusal, NeedsLevel2> finish() {
    if (!error_.empty()) return Refusal{std::move(error_)};
    const auto fit = [](const auto& texts, std::size_t bytes_max) {
      return std::ranges::all_of(texts, [&](auto text) { return text.size() <= bytes_max; });
    };
    const std::size_t text_max = step_.is_query() ? kKeyBytesMax : kValueBytesMax;
    if (needs_level_2_ || !fit(step_.keys, kKeyBytesMax) || !fit(step_.values, kValueBytesMax) ||
        step_.text.value_or("").size() > text_max || step_.keys.size() > kKeysPerCommandMax)
      return NeedsLevel2{};
    return std::move(step_);
  }

 private:
  bool has_more() const { return at_ < args_.size(); }
  std::string_view next() { return args_[at_++]; }
  bool take(std::string_view word) {
    if (!has_more() || !equal_ignoring_case(args_[at_], word)) return false;
    ++at_;
    return true;
  }
  bool take_with_value(std::string_view word) { return at_ + 1 < args_.size() && take(word); }
  bool take_flag(std::string_view word, unsigned bits) {
    if (!take(word)) return false;
    step_.flags |= bits;
    return true;
  }
  /// The options within `mask` exclude each other.
  void choose(unsigned mask, unsigned bits) {
    if (step_.has(mask) && (step_.flags & mask) != bits) syntax_error();
    step_.flags |= bits;
  }
  bool take_comparison() {
    const bool wants_equal = take_with_value("IFEQ");
    if (!wants_equal && !take_with_value("IFNE")) return false;
    choose(flag::kCondition, wants_equal ? flag::kIfEqual : flag::kIfUnequal);
    step_.text = next();
    return true;
  }
  bool take_time() {
    for (const std::string_view word : {"EX", "PX", "EXAT", "PXAT"}) {
      if (!take_with_value(word)) continue;
      const std::int64_t unit = word.starts_with('P') ? 1 : 1000;
      if (unit_ != 0 && unit_ != unit) syntax_error();
      choose(flag::kExpiry, word.ends_with("AT") ? flag::kAt : flag::kAfter);
      unit_ = unit;
      time_ = next();
      return true;
    }
    return false;
  }

  std::int64_t integer(std::string_view text) {
    const auto parsed = parse_integer(text);
    if (!parsed) refuse("ERR value is not an integer or out of range");
    return parsed.value_or(0);
  }
  void positive_time(std::string_view text, std::int64_t unit) {
    set_time(integer(text), unit);
    if (step_.numbers[0] <= 0) invalid_time();
  }
  void set_time(std::int64_t time, std::int64_t unit) {
    const bool is_relative = (step_.flags & flag::kExpiry) == flag::kAfter;
    if (__builtin_mul_overflow(time, unit, &time) || (is_relative && time > kDurationMax))
      invalid_time();
    step_.numbers[0] = time;
  }

  void refuse(std::string text) {
    if (error_.empty()) error_ = std::move(text);
  }
  void syntax_error() { refuse("ERR syntax error"); }
  void invalid_time() { refuse("ERR invalid expire time in '" + std::string{name_} + "' command"); }
  void wrong_arity() {
    refuse("ERR wrong number of arguments for '" + std::string{name_} + "' command");
  }

  std::string_view name_;
  std::span<const std::string_view> args_;
  Step step_;
  SharedBytes& restored_;
  std::size_t at_ = name_.contains('|') ? 2 : 1;
  std::string error_ = {};
  bool needs_level_2_ = false;
  std::int64_t unit_ = 0;  ///< of `time_` in milliseconds; 0: no option has given a time
  std::string_view time_ = {};
};

struct OldCommand {
  std::string_view name = {};
  Kind kind = Kind::expire;
  std::array<void (StepParser::*)(), 3> arguments = {};
  unsigned flags = 0;
  std::int64_t number = 0;
};

const OldCommand* find_old_command(std::string_view name) {
  using namespace flag;
  using P = StepParser;
  static constexpr auto kCommands = std::to_array<OldCommand>({
      {"append", Kind::append, {&P::key, &P::value}},
      {"copy", Kind::copy, {&P::key, &P::key, &P::copy_options}},
      {"dbsize", Kind::key_count},
      {"decr", Kind::add, {&P::key}, 0, -1},
      {"decrby", Kind::add, {&P::key, &P::negated}},
      {"del", Kind::remove, {&P::keys}},
      {"delex", Kind::remove, {&P::key, &P::delex_options}},
      {"dump", Kind::dump, {&P::key}},
      {"exists", Kind::exists, {&P::keys}},
      {"expire", Kind::set_deadline, {&P::key, &P::expire_options}, kAfter},
      {"expireat", Kind::set_deadline, {&P::key, &P::expire_options}, kAt},
      {"expiretime", Kind::deadline_seconds, {&P::key}},
      {"flushall", Kind::flush, {&P::flush_options}},
      {"flushdb", Kind::flush, {&P::flush_options}},
      {"get", Kind::value, {&P::key}},
      {"getdel", Kind::remove, {&P::key}, kReplyOldValue},
      {"getex", Kind::set_deadline, {&P::key, &P::getex_options}, kReplyValue},
      {"getrange", Kind::range, {&P::key, &P::number, &P::second_number}},
      {"getset", Kind::set, {&P::key, &P::value}, kReplyOldValue},
      {"incr", Kind::add, {&P::key}, 0, 1},
      {"incrby", Kind::add, {&P::key, &P::number}},
      {"incrbyfloat", Kind::add_decimal, {&P::key, &P::value}},
      {"keys", Kind::matching, {&P::pattern}},
      {"lcs", Kind::common_text, {&P::key, &P::key, &P::lcs_options}},
      {"memory|usage", Kind::memory, {&P::key, &P::memory_options}},
      {"mget", Kind::values, {&P::keys}},
      {"mset", Kind::set_many, {&P::pairs}},
      {"msetnx", Kind::set_many, {&P::pairs}, kIfAllMissing},
      {"object|encoding", Kind::encoding, {&P::key}},
      {"persist", Kind::set_deadline, {&P::key}},
      {"pexpire", Kind::set_deadline, {&P::key, &P::expire_options}, kAfter},
      {"pexpireat", Kind::set_deadline, {&P::key, &P::expire_options}, kAt},
      {"pexpiretime", Kind::deadline_milliseconds, {&P::key}},
      {"psetex", Kind::set, {&P::key, &P::lifetime, &P::value}, kAfter},
      {"pttl", Kind::milliseconds_left, {&P::key}},
      {"randomkey", Kind::random_key},
      {"rename", Kind::rename, {&P::key, &P::key}, kReplace},
      {"renamenx", Kind::rename, {&P::key, &P::key}},
      {"restore", Kind::restore, {&P::key, &P::restore_options}},
      {"scan", Kind::scan, {&P::scan_options}},
      {"set", Kind::set, {&P::key, &P::value, &P::set_options}},
      {"setex", Kind::set, {&P::key, &P::lifetime, &P::value}, kAfter},
      {"setnx", Kind::set, {&P::key, &P::value}, kIfMissing | kReplyCount},
      {"setrange", Kind::set_range, {&P::key, &P::offset, &P::value}},
      {"strlen", Kind::length, {&P::key}},
      {"substr", Kind::range, {&P::key, &P::number, &P::second_number}},
      {"touch", Kind::exists, {&P::keys}},
      {"ttl", Kind::seconds_left, {&P::key}},
      {"type", Kind::type, {&P::key}},
      {"unlink", Kind::remove, {&P::keys}},
      {"watch", Kind::modified, {&P::keys}},
  });
  const auto* const found = std::ranges::find(kCommands, name, &OldCommand::name);
  return found == kCommands.end() ? nullptr : found;
}

}  // namespace

std::variant<Step, Refusal, NeedsLevel2> parse_step(std::string_view name,
                                                    std::span<const std::string_view> args,
                                                    SharedBytes& restored) {
  const OldCommand* const old = find_old_command(name);
  if (old == nullptr) return NeedsLevel2{};
  StepParser parser{
      name, args, {.kind = old->kind, .flags = old->flags, .numbers = {old->number, 0}}, restored};
  for (const auto take : old->arguments) {
    if (take != nullptr) (parser.*take)();
  }
  return parser.finish();
}

}  // namespace proa::kv::level1
