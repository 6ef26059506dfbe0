#include "proa/transport/calls/call_frames.hpp"

#include <algorithm>

#include "proa/base/detail/byte_order.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa {
namespace {

constexpr std::array<std::byte, 5> kMagic{kCallFirstByte, std::byte{'P'}, std::byte{'R'},
                                          std::byte{'O'}, std::byte{'A'}};
constexpr std::byte kTlsAlert{0x15};  // the answer of a TLS server to other bytes than TLS
constexpr std::size_t kHelloHeadBytes = kMagic.size() + 2 + 2;
constexpr std::size_t kHelloBodyBytesMax = 4096;
constexpr std::size_t kLengthBytes = 4;  // the length field, which it does not count

bool is_frame_type(std::uint8_t type) {
  return type >= static_cast<std::uint8_t>(CallFrameType::request) &&
         type <= static_cast<std::uint8_t>(CallFrameType::failure);
}

std::string range_of(const CallHello& hello) {
  return std::to_string(hello.version_min) + " to " + std::to_string(hello.version_max);
}

}  // namespace

SharedBytes encode(const CallHello& hello) {
  CallWriter body;
  body.u64(hello.features).text(hello.id.value).text(hello.group).u64(hello.cluster.value);
  PROA_ASSERT(body.size() <= kHelloBodyBytesMax);
  CallWriter whole;
  whole.raw(kMagic).u8(hello.version_min).u8(hello.version_max);
  return whole.u16(static_cast<std::uint16_t>(body.size())).raw(body.view()).take();
}

Result<std::optional<ArrivedHello>> decode_hello(ByteView arrived) {
  if (!arrived.empty() && arrived.front() == kTlsAlert) {
    return fail(Errc::unsupported_protocol,
                "the other side uses TLS and this one does not; give this one certificates, too");
  }
  const std::size_t compared = std::min(arrived.size(), kMagic.size());
  if (!std::equal(kMagic.begin(), kMagic.begin() + static_cast<std::ptrdiff_t>(compared),
                  arrived.begin())) {
    return fail(Errc::protocol_error,
                "invalid handshake of Proa's own protocol: wrong first bytes");
  }
  if (arrived.size() < kHelloHeadBytes) return std::optional<ArrivedHello>{};
  CallReader head{arrived.subspan(kMagic.size())};
  ArrivedHello found;
  found.hello.version_min = head.u8();
  found.hello.version_max = head.u8();
  const std::size_t rest = head.u16();
  if (rest > kHelloBodyBytesMax || found.hello.version_max < found.hello.version_min) {
    return fail(Errc::protocol_error, "invalid handshake of Proa's own protocol");
  }
  found.bytes = kHelloHeadBytes + rest;
  if (arrived.size() < found.bytes) return std::optional<ArrivedHello>{};
  CallReader body{arrived.subspan(kHelloHeadBytes, rest)};
  found.hello.features = body.u64();
  found.hello.id = {body.text()};
  found.hello.group = body.text();
  found.hello.cluster = {body.u64()};
  PROA_TRY(body.finish("the handshake"));
  return std::optional{std::move(found)};
}

Result<std::uint8_t> common_version(const CallHello& ours, const CallHello& theirs) {
  const std::uint8_t highest = std::min(ours.version_max, theirs.version_max);
  if (highest >= std::max(ours.version_min, theirs.version_min)) return highest;
  return fail(Errc::unsupported_protocol, "this server understands versions " + range_of(ours) +
                                              " of Proa's own protocol, the other side " +
                                              range_of(theirs) + "; upgrade the older one");
}

std::array<std::byte, kCallFrameHeaderBytes> encode_header(const CallFrame& frame) {
  const std::size_t length = kCallFrameHeaderBytes - kLengthBytes + frame.body_bytes;
  PROA_ASSERT(length <= UINT32_MAX);
  std::array<std::byte, kCallFrameHeaderBytes> header = {};
  std::ranges::copy(big_endian(static_cast<std::uint32_t>(length)), header.begin());
  header[kLengthBytes] = static_cast<std::byte>(frame.type);
  header[kLengthBytes + 1] = std::byte{frame.kind};
  std::ranges::copy_backward(big_endian(frame.number), header.end());
  return header;
}

SharedBytes encode(const CallFrame& frame) { return SharedBytes::copy_of(encode_header(frame)); }

Result<std::optional<CallFrame>> decode_frame(ByteView arrived, std::size_t body_max) {
  if (arrived.size() < kCallFrameHeaderBytes) return std::optional<CallFrame>{};
  CallReader header{arrived};
  const std::size_t length = header.u32();
  const std::uint8_t type = header.u8();
  CallFrame frame{.kind = header.u8()};
  const bool reserved_is_zero = header.u16() == 0;
  frame.number = header.u64();
  if (!is_frame_type(type) || !reserved_is_zero || length < kCallFrameHeaderBytes - kLengthBytes) {
    return fail(Errc::protocol_error, "invalid frame of Proa's own protocol");
  }
  frame.type = static_cast<CallFrameType>(type);
  frame.body_bytes = length - (kCallFrameHeaderBytes - kLengthBytes);
  if (frame.body_bytes > body_max) {
    return fail(Errc::command_too_large,
                "a call of " + std::to_string(frame.body_bytes) +
                    " bytes is beyond call_bytes_max = " + std::to_string(body_max));
  }
  return std::optional{frame};
}

}  // namespace proa
