#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/testing/sim/sim_streams.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::redis {

/// A Redis client on simulated streams, with one request or pipeline at a time. Threads: one.
class SimClient {
 public:
  /// std::nullopt: the connection ended, or there was no reply in time.
  using Done = std::function<void(std::optional<resp::ClientReply>)>;

  SimClient(testing::Scheduler& scheduler, testing::SimStreams& streams, std::string name,
            std::uint64_t seed);
  ~SimClient();
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;

  using Arguments = std::vector<std::string_view>;

  /// Reuses the connection if the last request went to the same server. `done` runs once.
  void ask(const ServerAddress& server, const Arguments& arguments, Duration limit, Done done) {
    ask_all(server, {arguments}, limit, std::move(done));
  }
  /// Sends a pipeline, with `gap` between its requests. `done` runs once for each request, in their
  /// order.
  void ask_all(const ServerAddress& server, const std::vector<Arguments>& requests, Duration limit,
               Done done, Duration gap = {});
  bool busy() const { return static_cast<bool>(done_); }
  bool is_connected() const { return stream_ != nullptr; }
  void disconnect();
  void give_up() { finish(std::nullopt); }  ///< as if the connection had ended
  /// Until this connection ends, `listener` gets what arrives without a request, and at last
  /// std::nullopt. disconnect() removes it.
  void listen(Done listener) { listener_ = std::move(listener); }

 private:
  void on_connected(Result<std::unique_ptr<Stream>> stream);
  void send_next();
  void write();
  void await_bytes();
  void on_readable();
  void finish(std::optional<resp::ClientReply> reply);

  std::shared_ptr<testing::SimRuntime> runtime_;
  std::unique_ptr<StreamLayer> layer_;
  ServerAddress server_ = {};
  std::unique_ptr<Dialing> dialing_ = {};
  std::unique_ptr<Stream> stream_ = {};
  std::deque<std::string> later_ = {};  ///< each is sent after a gap
  Duration gap_ = {};
  TimerId gap_timer_ = {};
  std::string unsent_ = {};
  std::string received_ = {};
  TimerId timer_ = {};
  Done done_ = {};
  Done listener_ = {};
  std::size_t unanswered_ = 0;
};

}  // namespace proa::redis
