#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "proa/base/ids.hpp"
#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"
#include "proa/transport/net_options.hpp"

namespace proa {

inline constexpr std::size_t kCallBytesMax = std::size_t{65} << 20;
/// Time limits allow so much more for each byte of the open calls. It suits a line of 8 Mbit/s.
inline constexpr Duration kCallTimePerByte = std::chrono::microseconds{1};

inline constexpr std::uint8_t kCallVersionMin = 1;
inline constexpr std::uint8_t kCallVersionMax = 1;

struct CallHello {
  std::uint8_t version_min = kCallVersionMin;
  std::uint8_t version_max = kCallVersionMax;
  std::uint64_t features = 0;
  ServerId id = {};
  std::string group = {};
  ClusterId cluster = {};
  std::string origin = {};  ///< not sent: a CallServer sets it to Stream::remote() of the caller
  friend bool operator==(const CallHello&, const CallHello&) = default;
};

/// Settings of a CallClient or a CallServer.
struct CallOptions {
  CallHello hello = {};  ///< sent to the other side

  Duration dial_limit = std::chrono::seconds{3};
  Duration hello_limit = std::chrono::seconds{5};  ///< for the hello of the other side
  /// Pause before the next dial after a failure: it doubles from `redial_first` to `redial_last`.
  /// If the server closes and has never sent a hello, from `silent_first` to `silent_last`.
  Duration redial_first = std::chrono::milliseconds{10};
  Duration redial_last = std::chrono::milliseconds{500};
  Duration silent_first = std::chrono::milliseconds{100};
  Duration silent_last = std::chrono::seconds{60};

  std::size_t call_bytes_max = kCallBytesMax;  ///< of one request or answer
  std::size_t open_calls_max = 8192;           ///< per connection, unanswered
  std::size_t open_bytes_max = std::size_t{128} << 20;
  std::size_t connections_max = 256;  ///< accepted; beyond it the longest idle one is closed

  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();

  /// The id that a CallClient wants its server to have; empty: any. One that names no id passes.
  ServerId server = {};
  /// The identity of the cluster that this side belongs to, for its hello; 0: not known yet. A
  /// CallClient wants its server to belong to the same one.
  std::function<ClusterId()> cluster = {};
  /// As NetOptions::addresses, for a CallClient that knows the id of its `server`.
  std::shared_ptr<ServerAddressProvider> addresses = {};
};

}  // namespace proa
