#include "kv/rdb/dump.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "kv/rdb/dump_frame.hpp"
#include "kv/rdb/lzf.hpp"
#include "kv/rdb/values.hpp"

namespace proa::kv {
namespace {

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
  rdb::FrameSink sink;
  if (const auto* text = std::get_if<SharedBytes>(&value))
    sink.bytes.reserve(text->size() + kDumpFramingBytesMax);
  rdb::Writer into(sink);
  const rdb::Encoding encoding = rdb::encoding_for(value, now);
  into.little(std::to_underlying(encoding), 1);
  rdb::write_value(into, value, now);
  return sink.finish(rdb::version_of(encoding));
}

Result<Value> value_of_dump(std::string_view dump) {
  constexpr std::string_view kWrongValue = "ERR Bad data format";
  PROA_TRY(const rdb::Frame frame, rdb::frame_of(dump));
  const auto [body, version] = frame;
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
