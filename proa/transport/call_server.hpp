#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "proa/port/call_port.hpp"
#include "proa/port/runtime.hpp"
#include "proa/port/stream_layer.hpp"
#include "proa/transport/call_options.hpp"

namespace proa {

class CallInbound;

/// Sends the answer of one call. The handler calls it exactly once, inside the handler or later, in
/// any order among calls. After the connection ended it does nothing.
using CallRespond = Fn<void(Result<SharedBytes>)>;

/// Answers calls of Proa's own protocol. After malformed bytes it logs the reason
/// and closes that connection. Threads: the loop; the destructor any but a lane.
class CallServer {
 public:
  /// Gets the hello of the caller and the body of the call.
  using Handler = Fn<void(const CallHello& caller, SharedBytes body, CallRespond respond)>;

  CallServer(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
             CallOptions options);
  ~CallServer();  ///< as stop()
  CallServer(const CallServer&) = delete;
  CallServer& operator=(const CallServer&) = delete;

  /// Sets or replaces the handler of a kind, also while the server runs.
  void on(std::uint8_t kind, Handler handler);
  /// For parts of this process that register handlers of their own and call other servers, such as
  /// Raft: see NetOptions::calls. Any thread. It may outlive the server.
  std::shared_ptr<CallPort> port() const;
  /// Bytes of the requests that are not answered yet. Changes on the loop.
  std::shared_ptr<const std::size_t> open_bytes() const;
  /// Logs what a caller asks for, with its address and certificate. Any bytes in `request` stay on
  /// one line.
  void log_request(const CallHello& caller, std::string_view request) const;
  Result<void> start();
  void stop();  ///< closes every connection; open `respond`s then do nothing

 private:
  friend class CallInbound;
  struct Inner;
  class Port;
  void accept(std::unique_ptr<Stream> stream);

  std::shared_ptr<Inner> inner_;
  std::shared_ptr<StreamLayer> streams_;
  std::map<std::uint64_t, std::shared_ptr<CallInbound>> inbound_ = {};  ///< in order of arrival
  std::uint64_t accepted_ = 0;
  bool listens_ = false;
};

}  // namespace proa
