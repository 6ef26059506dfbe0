#pragma once

#include <cstdint>
#include <string_view>

#include "kv/rdb/writer.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_writer.hpp"
#include "proa/base/result.hpp"

// The payloads of DUMP and FUNCTION DUMP: a body, the version of RDB in 2 bytes, and a CRC-64 of
// everything before in 8 bytes, both little endian.

namespace proa::kv::rdb {

/// Takes the body.
struct FrameSink final : Sink {
  void add(ByteView more) override { bytes.raw(more); }
  SharedBytes finish(std::uint16_t version);

  ByteWriter bytes = {};
};

struct Frame {
  std::string_view body = {};
  std::uint16_t version = 0;
};
/// The detail of an error is the reply of Redis. Errors: corrupt.
Result<Frame> frame_of(std::string_view payload);

}  // namespace proa::kv::rdb
