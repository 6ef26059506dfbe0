#include <algorithm>
#include <utility>

#include "kv/level1/command_format.hpp"
#include "kv/level1/limits.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv {
namespace {

/// Whether version 1 cannot express a command.
struct NeedsVersion2 {
  bool operator()(const SetCommand& command) const {
    return command.expiry.kind != ExpiryKind::never || compares(command.when) ||
           command.reply_count;
  }
  bool operator()(const DeleteCommand& command) const {
    return command.when != SetWhen::always || command.reply_old_value;
  }
  bool operator()(const AddCommand&) const { return false; }
  bool operator()(const AppendCommand&) const { return false; }
  bool operator()(const SetManyCommand& command) const { return command.only_if_all_missing; }
  bool operator()(const QueryStep& query) const { return query.kind > kLastQueryOfVersion1; }
  bool operator()(const TransactionCommand& command) const {
    return !command.watched.empty() || std::ranges::any_of(command.steps, [this](const Step& step) {
      return std::visit(*this, step);
    });
  }
  bool operator()(const auto&) const { return true; }
};

unsigned flags_of(const Expiry& expiry) {
  return static_cast<unsigned>(expiry.kind) << kExpiryShift;
}

/// Bits 0 to 3 of SET and DEL.
unsigned flags_of(SetWhen when, bool reply_old_value) {
  const auto bits = static_cast<unsigned>(when);
  return (bits & kWhenMask) | (bits > kWhenMask ? kWhenHighBit : 0U) |
         (reply_old_value ? kReplyOldValue : 0U);
}

class CommandWriter {
 public:
  CommandWriter(ByteWriter& into, std::uint8_t version) : into_(into), version_(version) {}

  void operator()(const SetCommand& command) {
    flags(flags_of(command.when, command.reply_old_value) | flags_of(command.expiry) |
          (command.reply_count ? kReplyOther : 0U));
    key(command.key);
    value(command.value);
    expiry(command.expiry);
    if (compares(command.when)) value(command.compare);
  }

  void operator()(const DeleteCommand& command) {
    if (version_ >= kCommandVersion2) flags(flags_of(command.when, command.reply_old_value));
    count(command.keys.size());
    for (const ByteView one : command.keys)
      key(one);
    if (compares(command.when)) value(command.compare);
  }

  void operator()(const AddCommand& command) {
    key(command.key);
    into_.u64(static_cast<std::uint64_t>(command.by));
  }

  void operator()(const AppendCommand& command) {
    key(command.key);
    value(command.value);
  }

  void operator()(const SetManyCommand& command) {
    if (version_ >= kCommandVersion2) flags(command.only_if_all_missing ? 1U : 0U);
    count(command.pairs.size());
    for (const auto& [one, text] : command.pairs) {
      key(one);
      value(text);
    }
  }

  void operator()(const QueryStep& query) { put_query(into_, query); }

  void operator()(const ExpireCommand&) {}

  void operator()(const SetDeadlineCommand& command) {
    const DeadlineWhen& when = command.when;
    flags((when.missing ? 1U : 0U) | (when.present ? 2U : 0U) | (when.later ? 4U : 0U) |
          (when.earlier ? 8U : 0U) | flags_of(command.expiry) |
          (command.reply_value ? kReplyOther : 0U));
    key(command.key);
    expiry(command.expiry);
  }

  void operator()(const AddDecimalCommand& command) {
    key(command.key);
    value(command.by);
  }

  void operator()(const SetRangeCommand& command) {
    key(command.key);
    into_.varint(command.offset);
    value(command.value);
  }

  void operator()(const RenameCommand& command) {
    flags(command.replace ? 1U : 0U);
    key(command.from);
    key(command.to);
  }

  void operator()(const CopyCommand& command) {
    flags(command.replace ? 1U : 0U);
    key(command.from);
    key(command.to);
  }

  void operator()(const FlushCommand&) {}

  void operator()(const RestoreCommand& command) {
    flags((command.replace ? 1U : 0U) | flags_of(command.expiry));
    key(command.key);
    value(command.value);
    expiry(command.expiry);
  }

  void operator()(const TransactionCommand& command) {
    PROA_ASSERT(command.steps.size() <= kStepsPerTransactionMax);
    if (version_ >= kCommandVersion2) watched(command.watched);
    into_.varint(command.steps.size());
    for (const Step& step : command.steps) {
      const auto* const query = std::get_if<QueryStep>(&step);
      into_.u8(query == nullptr ? static_cast<std::uint8_t>(step.index())
                                : static_cast<std::uint8_t>(
                                      kQueryStep + static_cast<std::uint8_t>(query->kind)));
      std::visit(*this, step);
    }
  }

 private:
  void flags(unsigned bits) { into_.u8(static_cast<std::uint8_t>(bits)); }
  void key(ByteView text) {
    PROA_ASSERT(text.size() <= kKeyBytesMax);
    into_.varbytes(text);
  }
  void value(ByteView text) {
    PROA_ASSERT(text.size() <= kValueBytesMax);
    into_.varbytes(text);
  }
  void count(std::size_t number) {
    PROA_ASSERT(number > 0);
    PROA_ASSERT(number <= kKeysPerCommandMax);
    into_.varint(number);
  }
  void expiry(const Expiry& expiry) {
    const bool has_time = expiry.kind == ExpiryKind::after || expiry.kind == ExpiryKind::at;
    if (has_time) into_.u64(static_cast<std::uint64_t>(expiry.milliseconds));
  }
  void watched(const std::vector<WatchedKey>& keys) {
    PROA_ASSERT(keys.size() <= kKeysPerCommandMax);
    into_.varint(keys.size());
    for (const WatchedKey& one : keys) {
      key(one.key);
      into_.u64(static_cast<std::uint64_t>(one.version));
    }
  }

  ByteWriter& into_;
  std::uint8_t version_;
};

}  // namespace

void put_query(ByteWriter& into, const QueryStep& query) {
  into.varint(query.keys.size());
  for (const ByteView key : query.keys) {
    PROA_ASSERT(key.size() <= kKeyBytesMax);
    into.varbytes(key);
  }
  if (!has_arguments(query.kind)) return;
  for (const std::int64_t number : query.numbers)
    into.u64(static_cast<std::uint64_t>(number));
  const bool has_pattern = query.pattern.data() != nullptr;
  into.u8(has_pattern ? 1 : 0);
  if (has_pattern) into.varbytes(query.pattern);
}

SharedBytes encode_command(const Command& command) {
  ByteWriter bytes;
  const std::uint8_t version =
      std::visit(NeedsVersion2{}, command) ? kCommandVersion2 : kCommandVersion1;
  bytes.u8(version);
  bytes.u8(static_cast<std::uint8_t>(command.index()));
  std::visit(CommandWriter{bytes, version}, command);
  return bytes.take();
}

SharedBytes encode_query(const Query& query) {
  ByteWriter bytes;
  bytes.u8(static_cast<std::uint8_t>(query.kind));
  put_query(bytes, step_of(query));
  return bytes.take();
}

QueryStep step_of(const Query& query) {
  return {.kind = query.kind,
          .keys = {query.keys.begin(), query.keys.end()},
          .numbers = query.numbers,
          .pattern = query.pattern};
}

Query query_of(const QueryStep& step) {
  Query query{
      .kind = step.kind, .numbers = step.numbers, .pattern = SharedBytes{nullptr, step.pattern}};
  query.keys.reserve(step.keys.size());
  for (const ByteView key : step.keys)
    query.keys.emplace_back(nullptr, key);
  return query;
}

}  // namespace proa::kv
