#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "server/redis/client_observer.hpp"
#include "server/redis/event_watch.hpp"
#include "server/replica/topic.hpp"

namespace proa::server {

/// The subscribers of this server. They get their messages from the events of the store. Threads:
/// the loop.
class Subscriptions final : public ClientObserver,
                            public std::enable_shared_from_this<Subscriptions> {
 public:
  /// A subscription counts with its name and these bytes. All of a server fit one report.
  static constexpr std::size_t kBytesEach = 16;
  static constexpr std::size_t kClientBytesMax = std::size_t{8} << 20;
  static constexpr std::size_t kServerBytesMax = std::size_t{48} << 20;

  struct Counts {
    std::size_t clients = 0;
    std::size_t channels = 0;
    std::size_t patterns = 0;
    std::size_t shard_channels = 0;
  };
  /// SUBSCRIBE or one of its relatives.
  struct Change {
    std::string_view command = {};
    TopicKind kind = TopicKind::channel;
    bool adds = false;
    std::vector<std::string> names = {};  ///< none: all of the kind
  };

  explicit Subscriptions(ServerContext& server);

  void run(Session& session, Change change);  ///< as a command of the server
  void on_events(const kv::Events& events);
  void on_new_replica() const;
  void on_reset(Session& session) override { drop(session); }
  void on_close(Session& session) override { drop(session); }

  Counts counts() const;
  std::size_t count_of(const Session& session, TopicKind kind) const;
  /// Whether it holds for each topic of the client.
  bool all_of(const Session& session, Fn<bool(TopicKind, std::string_view)> holds) const;

 private:
  struct Subscriber {
    Session* session = nullptr;
    ByTopic<std::monostate> topics = {};
    std::size_t bytes = 0;
    bool awaits_confirmation = false;
    std::vector<SharedBytes> held = {};  ///< messages that follow the confirmation
    std::size_t held_bytes = 0;
  };
  using Receivers = std::map<std::uint64_t, Subscriber*>;  ///< by Session::id
  struct OpenChange;
  using Step = void (Subscriptions::*)(Subscriber&, const std::shared_ptr<OpenChange>&);

  Subscriber& enter(Session& session);
  void leave_if_idle(Subscriber& subscriber);
  void drop(Session& session);
  void dismiss(Session& session);
  void dismiss_all(std::string_view why);

  void begin(Session& session, Change change, bool is_silent, ReplyDone done);
  ReplyDone then(Step step, std::shared_ptr<OpenChange> open);
  void on_caught_up(Subscriber& subscriber, const std::shared_ptr<OpenChange>& open);
  void on_reported(Subscriber& subscriber, const std::shared_ptr<OpenChange>& open);

  std::string apply(Subscriber& subscriber, const Change& change);
  std::string_view refusal_of(const Subscriber& subscriber, const Change& change) const;
  void set(Subscriber& subscriber, TopicKind kind, const std::string& name, bool is_subscribed);
  static void deliver(const Receivers& receivers, const kv::Events::Message& message,
                      const std::string* pattern);

  ServerContext& server_;
  std::shared_ptr<EventWatch> watch_;
  std::map<std::uint64_t, Subscriber> subscribers_ = {};  ///< also before their first subscription
  ByTopic<Receivers> topics_ = {};
  std::size_t bytes_ = 0;
};

}  // namespace proa::server
