#include "kv/rdb/record_reader.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "kv/rdb/values.hpp"
#include "proa/base/detail/hex.hpp"

namespace proa::kv::rdb {
namespace {

constexpr std::uint8_t kModuleValueType = 7;

/// Each item that a module writes begins with its kind.
enum class ModuleItem : std::uint8_t { end, integer, count, short_number, long_number, text };

/// Nine letters of six bits, and ten bits for a version.
std::string name_of_module_type(std::uint64_t id) {
  constexpr std::string_view kLetters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6)
    name += kLetters[(id >> shift) % kLetters.size()];
  return name;
}

UnixTime deadline_of_record(std::int64_t milliseconds) {
  return {milliseconds == -1 ? 0 : std::max<std::int64_t>(milliseconds, 1)};
}

Failure in_key(std::string_view name, Error error) {
  error.detail = "key " + quoted_name(name) + ": " + error.detail;
  return fail(std::move(error));
}

}  // namespace

std::string quoted_name(std::string_view name, std::size_t bytes_max) {
  std::string text = "'";
  for (const char letter : name.substr(0, bytes_max)) {
    const bool is_plain = letter >= ' ' && letter <= '~' && letter != '\\';
    text += is_plain ? std::string(1, letter) : "\\x" + to_hex(std::string_view{&letter, 1});
  }
  return text + (name.size() > bytes_max ? "...'" : "'");
}

Result<FileRecord> RecordReader::next() {
  while (true) {
    PROA_TRY(const std::string_view first, from_.raw(1));
    const auto type = static_cast<std::uint8_t>(first.front());
    if (type < std::to_underlying(Opcode::key_metadata)) return read_key(type);
    switch (Opcode{type}) {
      case Opcode::end:
        return FileRecord{EndRecord{}};
      case Opcode::field:
        return read_field();
      case Opcode::key_metadata:
        return read_key_metadata();
      case Opcode::library: {
        PROA_TRY(std::string code, from_.string());
        return FileRecord{LibraryRecord{std::move(code)}};
      }
      case Opcode::module_data: {
        PROA_TRY(std::string module_type, skip_module());
        return FileRecord{ModuleDataRecord{std::move(module_type)}};
      }
      default:
        PROA_TRY(read_prefix(type));
    }
  }
}

Result<void> RecordReader::read_prefix(std::uint8_t opcode) {
  switch (Opcode{opcode}) {
    case Opcode::deadline: {
      PROA_TRY(const std::uint64_t milliseconds, from_.little(8));
      deadline_ = deadline_of_record(with_sign(milliseconds, 64));
      return {};
    }
    case Opcode::deadline_in_seconds: {
      PROA_TRY(const std::uint64_t seconds, from_.little(4));
      deadline_ = deadline_of_record(with_sign(seconds, 32) * 1000);
      return {};
    }
    case Opcode::database: {
      PROA_TRY(database_, from_.length());
      return {};
    }
    case Opcode::frequency:
      PROA_TRY(from_.raw(1));
      return {};
    case Opcode::idle_time:
      return skip_lengths(1);
    case Opcode::database_sizes:
      return skip_lengths(2);
    case Opcode::slot_sizes:
      return skip_lengths(3);
    default:
      return fail(Errc::unsupported_protocol,
                  "functions of a release candidate of Redis 7.0 are not supported");
  }
}

Result<FileRecord> RecordReader::read_key(std::uint8_t type) {
  const UnixTime deadline = std::exchange(deadline_, {});
  PROA_TRY(std::string name, from_.block());
  if (type == kModuleValueType) {
    auto module_type = skip_module();
    if (!module_type) return in_key(name, std::move(module_type).error());
    return FileRecord{ModuleKeyRecord{std::move(name), *std::move(module_type)}};
  }
  const Result<Encoding> encoding = encoding_of(type, version_);
  if (!encoding) return in_key(name, encoding.error());
  Result<Value> value = read_value(from_, *encoding);
  if (!value) return in_key(name, std::move(value).error());
  return FileRecord{KeyRecord{std::move(name), deadline, *std::move(value)}};
}

Result<FileRecord> RecordReader::read_field() {
  PROA_TRY(std::string name, from_.string());
  PROA_TRY(std::string text, from_.string());
  return FileRecord{FieldRecord{std::move(name), std::move(text)}};
}

/// It lies between the deadline of a key and its type. Without its module a key may lack a part.
Result<FileRecord> RecordReader::read_key_metadata() {
  if (version_ >= kValkey9)
    return fail(Errc::unsupported_protocol, "a migration of slots was under way at the source");
  PROA_TRY(const std::uint64_t classes, from_.length());
  for (std::uint64_t done = 0; done < classes; ++done) {
    PROA_TRY(from_.raw(4));
    PROA_TRY(skip_module_items());
  }
  PROA_TRY(const std::uint64_t type, from_.little(1));
  PROA_TRY(FileRecord record, read_key(static_cast<std::uint8_t>(type)));
  auto* const key = std::get_if<KeyRecord>(&record);
  if (key == nullptr) return record;
  return FileRecord{ModuleKeyRecord{std::move(key->name), "metadata"}};
}

/// Returns the name of the type.
Result<std::string> RecordReader::skip_module() {
  PROA_TRY(const std::uint64_t id, from_.length());
  PROA_TRY(skip_module_items());
  return name_of_module_type(id);
}

Result<void> RecordReader::skip_module_items() {
  while (true) {
    PROA_TRY(const std::uint64_t number, from_.length());
    if (number > std::to_underlying(ModuleItem::text))
      return damaged("the data of a module is invalid");
    const auto item = static_cast<ModuleItem>(number);
    if (item == ModuleItem::end) return {};
    if (item == ModuleItem::text) {
      PROA_TRY(from_.block());
    } else if (item >= ModuleItem::short_number) {
      PROA_TRY(from_.raw(item == ModuleItem::short_number ? 4 : 8));
    } else {
      PROA_TRY(from_.length());
    }
  }
}

Result<void> RecordReader::skip_lengths(int count) {
  for (; count > 0; --count)
    PROA_TRY(from_.length());
  return {};
}

}  // namespace proa::kv::rdb
