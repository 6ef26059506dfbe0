#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "proa/node/detail/publisher.hpp"
#include "proa/port/call_port.hpp"

namespace proa {

/// () -> text: Config::published of the server. See forwarded_calls.hpp for the other kinds.
inline constexpr std::uint8_t kCallPublished = 67;

void serve_published(CallPort& port, std::string text);

/// Asks each new leader for the text that it publishes. Threads: the loop.
class LeaderText : public std::enable_shared_from_this<LeaderText> {
 public:
  struct Parts {
    std::shared_ptr<Runtime> runtime = {};
    std::shared_ptr<CallPort> port = {};
    ServerId self = {};
    std::string own = {};  ///< Config::published
    std::shared_ptr<Publisher> publisher = {};
    std::weak_ptr<driver::Driver> driver = {};
  };
  explicit LeaderText(Parts parts) : parts_(std::move(parts)) {}

  void start();
  void stop();

 private:
  void follow(const std::optional<Server>& leader);
  void ask();
  void on_answer(const Result<SharedBytes>& answer);
  void set(const std::string& text);

  Parts parts_;
  Subscription events_ = {};
  Server leader_ = {};
  std::unique_ptr<CallPeer> peer_ = {};
  TimerId retry_ = {};
  Duration pause_ = {};  ///< before `retry_`
};

}  // namespace proa
