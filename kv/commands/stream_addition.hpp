#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/commands/call.hpp"
#include "kv/commands/stream_deletion.hpp"

namespace proa::kv {

/// The arguments of XADD. XTRIM has some of them.
struct StreamAddition {
  bool creates = true;
  std::optional<StreamTrim> trim = {};
  /// Of IDMP. The name is empty for IDMPAUTO.
  std::optional<StreamProducers::Message> message = {};
  std::optional<std::uint64_t> milliseconds = {};  ///< absent for `*`
  std::optional<std::uint64_t> sequence = {};      ///< also absent for `5-*`
  Args fields = {};
};

// Nothing: the error is written.
std::optional<StreamAddition> parse_stream_addition(const Call& call);
std::optional<StreamTrim> parse_stream_trim(const Call& call);

}  // namespace proa::kv
