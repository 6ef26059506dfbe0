#include "kv/level1/command.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/unix_time.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv::level1 {
namespace {

/// Keys and values follow their lengths. Lengths and counts are LEB128, and other numbers have
/// 8 bytes, little endian.
///
///     f  flags, 1 byte          F  the same, only in version 2
///     k  a key                  K  a count, and each key
///     v  a value                P  a count, and each key with its value
///     n  a number               o  an offset, LEB128
///     e  milliseconds, with flag::kAfter or flag::kAt
///     c  the compared value, with flag::kIfEqual or flag::kIfUnequal
///     q  two numbers; then a byte 0, or a byte 1 and a pattern
struct Layout {
  std::string_view fields = {};
  unsigned flags = 0;  ///< that may be set
};

Layout layout_of(Kind kind) {
  using namespace flag;
  static constexpr auto kWrites = std::to_array<Layout>({
      {"fkvec", kCondition | kReplyOldValue | kExpiry | kReplyCount},  // set
      {"FKc", kCondition | kReplyOldValue},                            // remove
      {"kn"},                                                          // add
      {"kv"},                                                          // append
      {"FP", kIfAllMissing},                                           // set_many
      {},                                                              // transaction
      {},                                                              // expire
      {"fke", kIfMissing | kIfPresent | kIfLater | kIfEarlier | kExpiry | kReplyValue},
      {"kv"},                        // add_decimal
      {"kov"},                       // set_range
      {"fkk", kReplace},             // rename
      {"fkk", kReplace},             // copy
      {},                            // flush
      {"fkve", kReplace | kExpiry},  // restore
  });
  if (kind < Kind::value) return kWrites[std::to_underlying(kind)];
  return {kind < Kind::range ? "K" : "Kq"};
}

bool is_compared(const Step& step) { return (step.flags & flag::kCondition) >= flag::kIfEqual; }

class StepWriter {
 public:
  StepWriter(ByteWriter& into, const Step& step) : into_(into), step_(step) {}

  void write() {
    into_.u8(std::to_underlying(step_.kind));
    for (const char field : layout_of(step_.kind).fields)
      write(field);
  }

 private:
  void write(char field) {
    if (field == 'f' || field == 'F') into_.u8(static_cast<std::uint8_t>(step_.flags));
    if (field == 'k') text(step_.keys[next_key_++]);
    if (field == 'v') text(step_.values.front());
    if (field == 'K' || field == 'P') keys(field == 'P');
    if (field == 'n' || (field == 'e' && step_.has(flag::kAfter))) number(0);
    if (field == 'o') into_.varint(static_cast<std::uint64_t>(step_.numbers[0]));
    if (field == 'c' && is_compared(step_)) text(step_.text.value_or(""));
    if (field != 'q') return;
    number(0);
    number(1);
    into_.flag(step_.text.has_value());
    if (step_.text) text(*step_.text);
  }
  void keys(bool with_values) {
    into_.varint(step_.keys.size());
    for (std::size_t at = 0; at < step_.keys.size(); ++at) {
      text(step_.keys[at]);
      if (with_values) text(step_.values[at]);
    }
  }
  void text(std::string_view bytes) { into_.varbytes(view_of(bytes)); }
  void number(std::size_t at) { into_.u64(static_cast<std::uint64_t>(step_.numbers[at])); }

  ByteWriter& into_;
  const Step& step_;
  std::size_t next_key_ = 0;
};

bool has_valid_keys(const Step& step) {
  const std::size_t keys = step.keys.size();
  if (step.kind == Kind::remove) return keys > 0 || !step.has(flag::kReplyOldValue);
  if (!step.is_query() || step.kind == Kind::values || step.kind == Kind::exists) return true;
  if (step.kind >= Kind::common_text && step.kind < Kind::scan) return keys == 2;
  if (step.kind >= Kind::scan && step.kind <= Kind::random_key) return keys == 0;
  return keys == 1 || step.kind == Kind::key_count;
}

Failure from_newer_server(const std::string& what) {
  return fail(Errc::unsupported_protocol,
              what +
                  ", which is not known to this version; a newer server wrote it: install that "
                  "version here too");
}

class EntryReader {
 public:
  EntryReader(ByteView bytes, bool is_version_2) : from_(bytes), is_version_2_(is_version_2) {}

  Result<Command> command() {
    const auto kind = static_cast<Kind>(from_.u8());
    Command command{.is_transaction = kind == Kind::transaction};
    if (command.is_transaction) {
      PROA_TRY(transaction(command));
    } else {
      PROA_TRY(step(kind, false, command.steps.emplace_back()));
    }
    from_.expect_end();
    PROA_TRY(from_.finish_stored());
    return command;
  }

 private:
  Result<void> transaction(Command& into) {
    for (auto left = is_version_2_ ? count() : 0; left > 0 && !from_.failed(); --left)
      into.watched.push_back({.key = key(), .version = number()});
    for (auto left = from_.varint(kStepsPerTransactionMax); left > 0 && !from_.failed(); --left)
      PROA_TRY(step(static_cast<Kind>(from_.u8()), true, into.steps.emplace_back()));
    return from_.finish_stored();
  }

  bool knows(Kind kind) const {
    if (kind >= Kind::value) return kind <= (is_version_2_ ? Kind::dump : Kind::key_count);
    return kind != Kind::transaction && kind <= (is_version_2_ ? Kind::restore : Kind::set_many);
  }

  Result<void> step(Kind kind, bool may_be_query, Step& into) {
    into.kind = kind;
    if (!knows(kind) || (into.is_query() && !may_be_query))
      return from_newer_server("command " + std::to_string(std::to_underlying(kind)));
    for (const char field : layout_of(kind).fields)
      read(field, into);
    PROA_TRY(from_.finish_stored());
    if (!has_valid_flags(into)) return fail(Errc::corrupt, "a command with unknown flags");
    if (!has_valid_keys(into)) return fail(Errc::corrupt, "a command with a wrong number of keys");
    if ((into.flags & flag::kExpiry) == flag::kAfter && into.numbers[0] > kDurationMax)
      return fail(Errc::corrupt, "a key that expires beyond the limit");
    return {};
  }

  bool has_valid_flags(const Step& step) const {
    if ((step.flags & ~layout_of(step.kind).flags) != 0) return false;
    if (step.kind != Kind::set && step.kind != Kind::remove) return true;
    if (is_version_2_) return (step.flags & flag::kCondition) <= flag::kIfUnequal;
    return (step.flags & ~flag::kReplyOldValue) <= flag::kIfPresent;
  }

  void read(char field, Step& into) {
    if (field == 'f' || (field == 'F' && is_version_2_)) into.flags = from_.u8();
    if (field == 'k') into.keys.push_back(key());
    if (field == 'v') into.values.push_back(value());
    if (field == 'K' || field == 'P') keys(field == 'P', into);
    if (field == 'n' || (field == 'e' && into.has(flag::kAfter))) into.numbers[0] = number();
    if (field == 'o') into.numbers[0] = static_cast<std::int64_t>(from_.varint(INT64_MAX));
    if (field == 'c' && is_compared(into)) into.text = value();
    if (field != 'q') return;
    into.numbers = {number(), number()};
    if (from_.varint(1) == 1) into.text = key();
  }
  void keys(bool with_values, Step& into) {
    for (std::uint64_t left = count(); left > 0 && !from_.failed(); --left) {
      into.keys.push_back(key());
      if (with_values) into.values.push_back(value());
    }
  }
  std::uint64_t count() { return from_.varint(kKeysPerCommandMax); }
  std::int64_t number() { return static_cast<std::int64_t>(from_.u64()); }
  std::string_view key() { return text_of(from_.varbytes(kKeyBytesMax)); }
  std::string_view value() { return text_of(from_.varbytes(kValueBytesMax)); }

  ByteReader from_;
  bool is_version_2_;
};

std::uint64_t memory_need_of(const Step& step) {
  constexpr std::uint64_t kBytesPerKey = 200;
  if (step.values.empty() && step.kind != Kind::add && step.kind != Kind::copy) return 0;
  std::uint64_t bytes = 0;
  for (const std::string_view key : step.keys)
    bytes += kBytesPerKey + key.size();
  for (const std::string_view value : step.values)
    bytes += value.size();
  const bool extends =
      step.kind == Kind::set_range && std::cmp_less(step.numbers[0], kValueBytesMax);
  return bytes + (extends ? static_cast<std::uint64_t>(step.numbers[0]) : 0);
}

}  // namespace

SharedBytes encode_command(const Command& command) {
  ByteWriter bytes;
  bytes.u8(2);
  if (command.is_transaction) {
    bytes.u8(std::to_underlying(Kind::transaction)).varint(command.watched.size());
    for (const Watched& watched : command.watched)
      bytes.varbytes(view_of(watched.key)).u64(static_cast<std::uint64_t>(watched.version));
    bytes.varint(command.steps.size());
  }
  for (const Step& step : command.steps)
    StepWriter{bytes, step}.write();
  return bytes.take();
}

Result<Command> decode_command(ByteView bytes) {
  const int version = bytes.empty() ? 0 : std::to_integer<int>(bytes.front());
  if (version == 0) return fail(Errc::corrupt, "a command without a version of its encoding");
  if (!is_entry(bytes)) return from_newer_server("a command of version " + std::to_string(version));
  return EntryReader{bytes.subspan(1), version == 2}.command();
}

std::uint64_t memory_need(const Command& command) {
  std::uint64_t bytes = 0;
  for (const Step& step : command.steps)
    bytes += memory_need_of(step);
  return bytes;
}

}  // namespace proa::kv::level1
