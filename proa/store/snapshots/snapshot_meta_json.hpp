#pragma once

#include <optional>
#include <string>

#include "proa/base/result.hpp"
#include "proa/model/snapshot_meta.hpp"

namespace proa::store {

/// The contents of meta.json.
struct MetaFile {
  SnapshotMeta meta = {};
  std::optional<std::uint64_t> crc = {};  ///< CRC-64 of state.bin; empty until it is complete
};

/// The line that hashicorp/raft writes, plus the key `ProaMetaCRC` at its end: a CRC-64 of the line
/// without that key. hashicorp/raft ignores unknown keys.
std::string encode_meta(const MetaFile& file);

/// Reads versions 0 and 1. Accepts keys in upper or lower case and ignores unknown ones, as Go
/// does. Errors: corrupt, unsupported_protocol; without a path.
Result<MetaFile> decode_meta(std::string_view line);

}  // namespace proa::store
