#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "proa/model/entry.hpp"

/// Rounds as AppendEntries requests of hashicorp/raft. Every server of such a cluster has to encode
/// or decode them, and to compute a checksum for its log. This uses the code of Proa for both.
namespace proa::bench {

class RequestEncoder {
 public:
  explicit RequestEncoder(std::size_t command_bytes);
  void append_to(std::vector<std::byte>& message, std::size_t commands);

 private:
  SharedBytes command_;
  std::vector<NewEntry> entries_;
  LogIndex last_ = {100'000};  ///< its encoding has the usual five bytes
};

void decode_request(std::span<const std::byte> request);
void compute_checksum(std::span<const std::byte> request);

}  // namespace proa::bench
