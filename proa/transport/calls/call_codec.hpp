#pragma once

#include <bit>

#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa {

using CallWriter = BasicByteWriter<std::endian::big>;
/// Bytes after the last field of a call come from a newer release and are ignored.
using CallReader = BasicByteReader<std::endian::big>;

void encode(const Error& error, CallWriter& into);
/// An unknown error code of a newer release becomes protocol_error; the outcome is kept.
Error decode_error(CallReader& from);

}  // namespace proa
