#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <span>
#include <vector>

#include "proa/model/entry.hpp"
#include "proa/wire/short_entries.hpp"

/// Rounds as AppendEntries requests of hashicorp/raft. Every server of such a cluster has to encode
/// or decode them, and to prepare their entries for its log. This uses the code of Proa for both.
namespace proa::bench {

class RequestEncoder {
 public:
  explicit RequestEncoder(std::size_t command_bytes);
  EntryView append_to(std::vector<std::byte>& message, std::size_t commands);

 private:
  SharedBytes command_;
  std::vector<NewEntry> entries_;
  LogIndex last_ = {100'000};  ///< its encoding has the usual five bytes
};

/// The entries point into `request`.
EntryView decode_request(std::span<const std::byte> request);

/// Adds the bytes that Proa's log stores to `batch`, and computes their checksum. They are valid as
/// long as `entries` and the result are.
wire::ShortenedEntries add_to_batch(const EntryView& entries, std::vector<iovec>& batch);

}  // namespace proa::bench
