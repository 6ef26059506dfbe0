#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "proa/base/bytes.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"
#include "proa/base/time.hpp"

namespace proa {

/// Calls one other server. The calls reach their handlers in the order they were made. Threads: the
/// loop.
class CallPeer {
 public:
  using Done = Fn<void(Result<SharedBytes>)>;
  virtual ~CallPeer() = default;  ///< every open call fails at once
  /// `done` runs exactly once, never inside this call; with Errc::deadline after `limit`.
  /// Error::outcome is not_executed if the request was not sent. Errors: those that the server
  /// returns; unsupported_protocol, if it does not take calls.
  virtual void call(std::uint8_t kind, SharedBytes body, Duration limit, Done done) = 0;
  /// False: the last connection was closed before the server sent anything, or there was none yet.
  virtual bool is_greeted() const { return true; }
};

/// The answers that the connection of a caller has not sent yet. Threads: the loop.
class UnsentAnswers {
 public:
  virtual ~UnsentAnswers() = default;
  virtual std::size_t bytes() const = 0;
  /// `task` runs once, when all are sent or the connection ends. It replaces an earlier task.
  virtual void when_sent(Fn<void()> task) = 0;
};

/// Carries calls between servers beside Raft's messages, on the same port. Threads: the loop.
class CallPort {
 public:
  using Respond = Fn<void(Result<SharedBytes>)>;
  /// Calls `respond` exactly once, inside this call or later.
  using Handler = Fn<void(SharedBytes body, Respond respond)>;
  /// The same for large answers. `unsent` expires with the connection.
  using PacedHandler =
      Fn<void(SharedBytes body, Respond respond, std::weak_ptr<UnsentAnswers> unsent)>;
  virtual ~CallPort() = default;
  /// Sets or replaces the handler of a kind. Raft uses the kinds 32 and 64 to 67. Programs use
  /// kinds from 128 on, and set their handlers before Raft::create.
  virtual void on(std::uint8_t kind, Handler handler) = 0;
  /// As on(). A port that does not know its unsent answers need not implement it.
  virtual void on_paced(std::uint8_t kind, PacedHandler handler) {
    on(kind, [handler = std::move(handler)](SharedBytes body, Respond respond) mutable {
      handler(std::move(body), std::move(respond), {});
    });
  }
  virtual std::unique_ptr<CallPeer> connect(const ServerAddress& to) = 0;
  /// The same for one certain server: another one that answers at its address gets no calls, and
  /// they fail with not_leader.
  virtual std::unique_ptr<CallPeer> connect_to(const Server& to) { return connect(to.address); }
  /// Returns the identity of this server's cluster; 0: not known yet. A server of another cluster
  /// gets no calls from the peers that connect_to() makes after this.
  virtual void belong_to(std::function<ClusterId()> cluster) { (void)cluster; }
};

}  // namespace proa
