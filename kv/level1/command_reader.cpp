#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "kv/level1/command_format.hpp"
#include "kv/level1/limits.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {
namespace {

constexpr std::uint64_t kReservedStepsMax = 128;  ///< a damaged entry may announce many more

template <class Any, class One>
Result<Any> widened(Result<One> one) {
  if (!one) return fail(std::move(one).error());
  return Any{std::move(*one)};
}

Failure unknown_command(std::uint8_t kind) {
  return fail(Errc::unsupported_protocol, "command " + std::to_string(kind) +
                                              " is not known to this version; a newer server wrote "
                                              "it: install that version here too");
}

Failure unknown_flags(const char* command, std::uint8_t flags) {
  return fail(Errc::corrupt, std::string{command} + " with unknown flags " + std::to_string(flags));
}

class CommandReader {
 public:
  CommandReader(ByteReader& from, std::uint8_t version) : from_(from), version_(version) {}

  /// A command that is not a transaction, as a Command or a Step.
  template <class Any>
  Result<Any> simple(std::uint8_t kind) {
    if (version_ == kCommandVersion1 && kind > static_cast<std::uint8_t>(kLastKindOfVersion1))
      return unknown_command(kind);
    switch (static_cast<CommandKind>(kind)) {
      case CommandKind::set:
        return widened<Any>(set());
      case CommandKind::remove:
        return widened<Any>(remove());
      case CommandKind::add:
        return Any{add()};
      case CommandKind::append:
        return Any{append()};
      case CommandKind::set_many:
        return widened<Any>(set_many());
      case CommandKind::expire:
        return Any{ExpireCommand{}};
      case CommandKind::set_deadline:
        return widened<Any>(set_deadline());
      case CommandKind::add_decimal:
        return Any{add_decimal()};
      case CommandKind::set_range:
        return Any{set_range()};
      case CommandKind::rename:
        return widened<Any>(two_keys<RenameCommand>());
      case CommandKind::copy:
        return widened<Any>(two_keys<CopyCommand>());
      case CommandKind::flush:
        return Any{FlushCommand{}};
      case CommandKind::restore:
        return widened<Any>(restore());
      case CommandKind::transaction:
        break;
    }
    return unknown_command(kind);
  }

  Result<Command> transaction() {
    TransactionCommand command;
    if (version_ >= kCommandVersion2) command.watched = watched();
    const std::uint64_t count = from_.varint(kStepsPerTransactionMax);
    command.steps.reserve(std::min(count, kReservedStepsMax));
    for (std::uint64_t i = 0; i < count && !from_.failed(); ++i) {
      const std::uint8_t kind = from_.u8();
      if (kind >= kQueryStep) {
        PROA_TRY(QueryStep query,
                 get_query(from_, static_cast<std::uint8_t>(kind - kQueryStep), version_));
        command.steps.emplace_back(std::move(query));
      } else {
        PROA_TRY(Step step, simple<Step>(kind));
        command.steps.push_back(std::move(step));
      }
    }
    return Command{std::move(command)};
  }

 private:
  ByteView read_key() { return from_.varbytes(kKeyBytesMax); }
  ByteView read_value() { return from_.varbytes(kValueBytesMax); }

  /// Checks that no other bits than those of `known` are set.
  Result<std::uint8_t> flags(const char* command, unsigned known) {
    const std::uint8_t bits = from_.u8();
    if ((bits & ~known) != 0) return unknown_flags(command, bits);
    return bits;
  }

  /// From bits 0 to 3 of SET and DEL.
  static Result<SetWhen> when_of(const char* command, std::uint8_t bits) {
    const unsigned when = (bits & kWhenMask) + ((bits & kWhenHighBit) != 0 ? kWhenMask + 1U : 0U);
    if (when > static_cast<unsigned>(SetWhen::unequal)) return unknown_flags(command, bits);
    return static_cast<SetWhen>(when);
  }

  /// The compared value, if there is one.
  ByteView compared(SetWhen when) { return compares(when) ? read_value() : ByteView{}; }

  Result<SetCommand> set() {
    const bool extended = version_ >= kCommandVersion2;
    const unsigned known =
        kWhenMask | kReplyOldValue | (extended ? kWhenHighBit | kExpiryMask | kReplyOther : 0U);
    PROA_TRY(const std::uint8_t bits, flags("a SET", known));
    PROA_TRY(const SetWhen when, when_of("a SET", bits));
    if (!extended && when > SetWhen::present) return unknown_flags("a SET", bits);
    const ByteView key = read_key();
    const ByteView value = read_value();
    PROA_TRY(const Expiry expires, expiry(bits));
    return SetCommand{.key = key,
                      .value = value,
                      .when = when,
                      .reply_old_value = (bits & kReplyOldValue) != 0,
                      .expiry = expires,
                      .compare = compared(when),
                      .reply_count = (bits & kReplyOther) != 0};
  }

  Result<DeleteCommand> remove() {
    DeleteCommand command;
    if (version_ >= kCommandVersion2) {
      PROA_TRY(const std::uint8_t bits, flags("a DEL", kWhenMask | kReplyOldValue | kWhenHighBit));
      PROA_TRY(command.when, when_of("a DEL", bits));
      command.reply_old_value = (bits & kReplyOldValue) != 0;
    }
    const std::uint64_t count = from_.varint(kKeysPerCommandMax);
    if (command.reply_old_value && count == 0) return fail(Errc::corrupt, "a GETDEL without a key");
    for (std::uint64_t i = 0; i < count && !from_.failed(); ++i)
      command.keys.push_back(read_key());
    command.compare = compared(command.when);
    return command;
  }

  AddCommand add() { return {.key = read_key(), .by = static_cast<std::int64_t>(from_.u64())}; }

  AppendCommand append() { return {.key = read_key(), .value = read_value()}; }

  Result<SetManyCommand> set_many() {
    SetManyCommand command;
    if (version_ >= kCommandVersion2) {
      PROA_TRY(const std::uint8_t bits, flags("an MSET", 1U));
      command.only_if_all_missing = bits != 0;
    }
    const std::uint64_t count = from_.varint(kKeysPerCommandMax);
    for (std::uint64_t i = 0; i < count && !from_.failed(); ++i) {
      const ByteView key = read_key();
      const ByteView value = read_value();
      command.pairs.emplace_back(key, value);
    }
    return command;
  }

  Result<SetDeadlineCommand> set_deadline() {
    PROA_TRY(const std::uint8_t bits, flags("an EXPIRE", 0x0FU | kExpiryMask | kReplyOther));
    const ByteView key = read_key();
    PROA_TRY(const Expiry expires, expiry(bits));
    return SetDeadlineCommand{.key = key,
                              .expiry = expires,
                              .when = {.missing = (bits & 1U) != 0,
                                       .present = (bits & 2U) != 0,
                                       .later = (bits & 4U) != 0,
                                       .earlier = (bits & 8U) != 0},
                              .reply_value = (bits & kReplyOther) != 0};
  }

  AddDecimalCommand add_decimal() { return {.key = read_key(), .by = read_value()}; }

  SetRangeCommand set_range() {
    return {.key = read_key(), .offset = from_.varint(INT64_MAX), .value = read_value()};
  }

  template <class Two>
  Result<Two> two_keys() {
    PROA_TRY(const std::uint8_t bits, flags("a RENAME or COPY", 1U));
    return Two{.from = read_key(), .to = read_key(), .replace = bits != 0};
  }

  Result<RestoreCommand> restore() {
    PROA_TRY(const std::uint8_t bits, flags("a RESTORE", 1U | kExpiryMask));
    const ByteView key = read_key();
    const ByteView value = read_value();
    PROA_TRY(const Expiry expires, expiry(bits));
    return RestoreCommand{.key = key,
                          .value = SharedBytes{nullptr, value},
                          .expiry = expires,
                          .replace = (bits & 1U) != 0};
  }

  Result<Expiry> expiry(std::uint8_t flags) {
    Expiry expires{.kind = static_cast<ExpiryKind>((flags & kExpiryMask) >> kExpiryShift)};
    const bool has_time = expires.kind == ExpiryKind::after || expires.kind == ExpiryKind::at;
    if (!has_time) return expires;
    const std::uint64_t milliseconds = from_.u64();
    expires.milliseconds = static_cast<std::int64_t>(milliseconds);
    if (expires.kind == ExpiryKind::after && expires.milliseconds > kDurationMax) {
      return fail(Errc::corrupt,
                  "a key expires after " + std::to_string(milliseconds) + " ms, beyond the limit");
    }
    return expires;
  }

  std::vector<WatchedKey> watched() {
    const std::uint64_t count = from_.varint(kKeysPerCommandMax);
    std::vector<WatchedKey> keys;
    for (std::uint64_t i = 0; i < count && !from_.failed(); ++i)
      keys.push_back({.key = read_key(), .version = static_cast<std::int64_t>(from_.u64())});
    return keys;
  }

  ByteReader& from_;
  std::uint8_t version_;
};

/// std::nullopt: any number.
std::optional<std::uint64_t> keys_of(QueryKind kind) {
  switch (kind) {
    case QueryKind::values:
    case QueryKind::exists:
    case QueryKind::key_count:
      return std::nullopt;
    case QueryKind::common_text:
    case QueryKind::common_length:
    case QueryKind::common_ranges:
    case QueryKind::common_ranges_with_sizes:
      return 2;
    case QueryKind::scan:
    case QueryKind::matching:
    case QueryKind::random_key:
      return 0;
    default:
      return 1;
  }
}

Result<void> get_arguments(ByteReader& from, QueryStep& into) {
  for (std::int64_t& number : into.numbers)
    number = static_cast<std::int64_t>(from.u64());
  const std::uint8_t has_pattern = from.u8();
  if (has_pattern > 1) return unknown_flags("a pattern", has_pattern);
  if (has_pattern == 1) into.pattern = from.varbytes(kKeyBytesMax);
  return {};
}

}  // namespace

Result<QueryStep> get_query(ByteReader& from, std::uint8_t kind, std::uint8_t version) {
  const QueryKind last = version >= kCommandVersion2 ? kLastQuery : kLastQueryOfVersion1;
  if (kind > static_cast<std::uint8_t>(last))
    return unknown_command(static_cast<std::uint8_t>(kQueryStep + kind));
  QueryStep query{.kind = static_cast<QueryKind>(kind)};
  const std::uint64_t count = from.varint(kKeysPerCommandMax);
  for (std::uint64_t i = 0; i < count && !from.failed(); ++i)
    query.keys.push_back(from.varbytes(kKeyBytesMax));
  if (const auto expected = keys_of(query.kind); expected && count != *expected) {
    return fail(Errc::corrupt, "a query of " + std::to_string(*expected) + " keys that has " +
                                   std::to_string(count));
  }
  if (has_arguments(query.kind)) PROA_TRY(get_arguments(from, query));
  return query;
}

Result<Command> decode_command(ByteView bytes) {
  ByteReader from{bytes};
  const std::uint8_t version = from.u8();
  PROA_TRY(from.finish_stored());
  if (version == 0) return fail(Errc::corrupt, "a command of encoding version 0");
  if (version > kCommandVersion2) {
    return fail(Errc::unsupported_protocol,
                "a command in version " + std::to_string(version) +
                    " of its encoding, this server knows up to " +
                    std::to_string(kCommandVersion2) +
                    "; a newer server wrote it: install that version here too");
  }
  const std::uint8_t kind = from.u8();
  CommandReader reader{from, version};
  const bool is_transaction = kind == static_cast<std::uint8_t>(CommandKind::transaction);
  Result<Command> command = is_transaction ? reader.transaction() : reader.simple<Command>(kind);
  if (command) from.expect_end();
  // A failure of `from` comes first: its zeros may have caused the error of `command`.
  if (from.failed()) command = fail(from.finish_stored().error());
  return command;
}

Result<Query> decode_query(const SharedBytes& bytes) {
  ByteReader from{bytes};
  const std::uint8_t kind = from.u8();
  PROA_TRY(const QueryStep step, get_query(from, kind, kCommandVersion2));
  from.expect_end();
  PROA_TRY(from.finish_stored());
  Query query{.kind = step.kind, .numbers = step.numbers};
  if (step.pattern.data() != nullptr) query.pattern = SharedBytes{bytes.owner(), step.pattern};
  for (const ByteView key : step.keys)
    query.keys.emplace_back(bytes.owner(), key);
  return query;
}

}  // namespace proa::kv
