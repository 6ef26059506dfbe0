#include "kv/rdb/dump.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "kv/rdb/checksum.hpp"
#include "kv/rdb/lzf.hpp"
#include "kv/rdb/values.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kDumpVersionBytes = 2;
constexpr std::size_t kDumpChecksumBytes = 8;

struct DumpSink final : rdb::Sink {
  void add(ByteView more) override { bytes.raw(more); }
  ByteWriter bytes = {};
};

/// What a dump of this length may expand to. It is part of the level, as kv/limits.hpp is.
std::uint64_t dump_budget_bytes(std::size_t bytes) {
  constexpr std::uint64_t kAlways = 16U << 20;
  constexpr std::uint64_t kFactor = 1024;
  return kAlways + std::min<std::uint64_t>(kFactor * bytes, kStringBytesMax);
}

/// What a compressed string at the beginning of `bytes` expands to; 0 if there can be none.
std::uint64_t announced_bytes(std::string_view bytes) {
  rdb::MemorySource source(bytes);
  rdb::Reader from(source, 0);
  if (from.big(1).value_or(0) != rdb::kCompressed) return 0;
  const std::uint64_t input = from.length().value_or(0);
  if (input == 0 || input > source.rest().size()) return 0;
  const std::uint64_t output = from.length().value_or(0);
  return output <= input * rdb::kLzfFactorMax ? output : 0;
}

}  // namespace

SharedBytes dump_of(const Value& value, UnixTime now) {
  DumpSink sink;
  if (const auto* text = std::get_if<SharedBytes>(&value))
    sink.bytes.reserve(text->size() + kDumpFramingBytesMax);
  rdb::Writer into(sink);
  const rdb::Encoding encoding = rdb::encoding_for(value, now);
  into.little(std::to_underlying(encoding), 1);
  rdb::write_value(into, value, now);
  into.little(rdb::version_of(encoding), kDumpVersionBytes);
  into.little(rdb::checksum_of(sink.bytes.view()), kDumpChecksumBytes);
  return sink.bytes.take();
}

Result<Value> value_of_dump(std::string_view dump) {
  constexpr std::string_view kWrongFraming = "ERR DUMP payload version or checksum are wrong";
  constexpr std::string_view kWrongValue = "ERR Bad data format";
  if (dump.size() < kDumpVersionBytes + kDumpChecksumBytes) return rdb::damaged(kWrongFraming);
  const ByteView checked = view_of(dump).first(dump.size() - kDumpChecksumBytes);
  const auto version = from_little_endian<std::uint16_t>(checked.last(kDumpVersionBytes).data());
  const std::uint64_t checksum = from_little_endian(view_of(dump).last(kDumpChecksumBytes));
  const bool is_intact = checksum == 0 || checksum == rdb::checksum_of(checked);  // 0: it has none
  if (!rdb::is_known_version(version) || !is_intact) return rdb::damaged(kWrongFraming);

  const std::string_view body = dump.substr(0, checked.size() - kDumpVersionBytes);
  if (body.empty()) return rdb::damaged(kWrongValue);
  const auto encoding = rdb::encoding_of(static_cast<std::uint8_t>(body.front()), version);
  if (!encoding)
    return fail(Errc::unsupported_protocol,
                std::string(kWrongValue) + ": " + encoding.error().detail);
  rdb::MemorySource source(body.substr(1));
  rdb::Reader from(source, dump_budget_bytes(dump.size()));
  auto value = rdb::read_value(from, *encoding);
  if (!value || !source.rest().empty()) return rdb::damaged(kWrongValue);
  return value;
}

std::uint64_t expanded_bytes_of_dump(std::string_view dump) {
  if (dump.starts_with(static_cast<char>(rdb::Encoding::string)))
    return announced_bytes(dump.substr(1));
  constexpr auto kMark = static_cast<char>(rdb::kCompressed);
  std::uint64_t bytes = 0;
  for (std::size_t at = dump.find(kMark); at < dump.size(); at = dump.find(kMark, at + 1))
    bytes += announced_bytes(dump.substr(at));
  return std::min<std::uint64_t>({bytes, dump.size() * rdb::kLzfFactorMax, kStringBytesMax});
}

}  // namespace proa::kv
