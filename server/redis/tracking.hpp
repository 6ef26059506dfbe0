#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "server/redis/client_observer.hpp"
#include "server/redis/event_watch.hpp"
#include "server/redis/tracked_keys.hpp"

namespace proa::server {

/// Of CLIENT TRACKING.
struct TrackingOptions {
  std::uint64_t redirect = 0;  ///< the client that gets the invalidations; 0: this one
  bool broadcasts = false;
  bool opts_in = false;
  bool opts_out = false;
  bool skips_own = false;
  std::vector<std::string> prefixes = {};
};

/// Tells clients that cache keys when these change. A key is registered before its read is
/// submitted, so no change is missed. Threads: the loop.
class Tracking final : public ClientObserver {
 public:
  struct Client {
    /// CLIENT CACHING holds for the next command or transaction.
    enum class Caching : std::uint8_t { none, next, spent };

    Session* session = nullptr;
    TrackingOptions options = {};
    Caching caching = Caching::none;
    bool has_broken_redirect = false;
    // Invalidations that may have passed a reply of the open batch, so they are repeated after it.
    std::set<std::string, std::less<>> early_keys = {};
    bool has_early_flush = false;
    bool is_blocked = false;
  };
  struct Counts {
    std::size_t clients = 0;
    std::size_t keys = 0;
    std::size_t items = 0;
    std::size_t prefixes = 0;
  };

  explicit Tracking(ServerContext& server);

  /// Replaces the options, but keeps the earlier prefixes.
  void start(Session& session, TrackingOptions options);
  void stop(Session& session);
  Client* find(const Session& session);  ///< nullptr: it tracks nothing
  Counts counts() const;

  void on_events(const kv::Events& events);
  void on_submit(Session& session, const kv::Command& row, kv::Args args,
                 kv::Context context) override;
  void on_answer(Session& session, const AnsweredCommand& command) override;
  void on_reset(Session& session) override { stop(session); }
  void on_close(Session& session) override { stop(session); }

 private:
  using Keys = std::span<const std::string_view>;  ///< none: all keys

  void invalidate(std::string_view key, std::uint64_t origin);
  void broadcast(const std::vector<kv::Events::Change>& changes);
  void flush();
  void repeat_early(Client& client, const AnsweredCommand& command);
  void send(Client& client, Keys keys);

  ServerContext& server_;
  std::shared_ptr<EventWatch> watch_;
  std::map<std::uint64_t, Client> clients_ = {};  ///< by Session::id
  TrackedKeys keys_ = {};                         ///< its readers may have left
  std::map<std::string, std::set<std::uint64_t>, std::less<>> prefixes_ = {};
  std::vector<std::size_t> positions_ = {};
};

}  // namespace proa::server
