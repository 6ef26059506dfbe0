#include "kv/rdb/dump_frame.hpp"

#include "kv/rdb/checksum.hpp"
#include "kv/rdb/format.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {
namespace {

constexpr std::size_t kFrameVersionBytes = 2;
constexpr std::size_t kFrameChecksumBytes = 8;

}  // namespace

SharedBytes FrameSink::finish(std::uint16_t version) {
  Writer into(*this);
  into.little(version, kFrameVersionBytes);
  into.little(checksum_of(bytes.view()), kFrameChecksumBytes);
  return bytes.take();
}

Result<Frame> frame_of(std::string_view payload) {
  constexpr std::string_view kWrong = "ERR DUMP payload version or checksum are wrong";
  if (payload.size() < kFrameVersionBytes + kFrameChecksumBytes) return damaged(kWrong);
  const ByteView checked = view_of(payload).first(payload.size() - kFrameChecksumBytes);
  const auto version = from_little_endian<std::uint16_t>(checked.last(kFrameVersionBytes).data());
  const std::uint64_t checksum = from_little_endian(view_of(payload).last(kFrameChecksumBytes));
  const bool is_intact = checksum == 0 || checksum == checksum_of(checked);  // 0: it has none
  if (!is_known_version(version) || !is_intact) return damaged(kWrong);
  return Frame{.body = payload.substr(0, checked.size() - kFrameVersionBytes), .version = version};
}

}  // namespace proa::kv::rdb
