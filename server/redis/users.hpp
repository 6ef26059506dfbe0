#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kv/users/user_cache.hpp"
#include "server/redis/client_observer.hpp"
#include "server/redis/denial_log.hpp"
#include "server/redis/failed_logins.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// The users that this server has applied, and the rights that its clients have from them.
///
/// They may be outdated, and a server that starts does not even know whether there are any. So a
/// batch names the version that it was checked with, and the store runs it under no other. A login
/// that was not confirmed is checked again with each new version. Threads: the loop.
class Users final : public ClientObserver, public std::enable_shared_from_this<Users> {
 public:
  using CaughtUp = Fn<void(const Result<void>&)>;

  explicit Users(ServerContext& server);

  /// Takes the users of the replica. Disconnects the clients whose user is deleted, and those that
  /// wait or listen and have lost the right to.
  void refresh();
  /// `done` runs once, not inside this call. Without an error, this object has all changes that
  /// were acknowledged before the call.
  void catch_up(CaughtUp done);

  std::uint64_t version() const { return stored_.version(); }  ///< see UserCache
  std::vector<std::string> names() const { return stored_.names(); }
  /// With the password of this server's settings. nullptr: there is no such user.
  std::shared_ptr<const kv::User> find(std::string_view name);
  /// As it holds for this client; see Access::unlock_default_user.
  std::shared_ptr<const kv::User> find_for(const Session& session, std::string_view name);

  /// As a new client, which needs a login unless `default` is on and has no password.
  void begin_as_default(Session& session);
  static void set_user(Session& session, std::string_view name,
                       std::shared_ptr<const kv::User> user);

  /// The error reply if the client may not run the command. Empty: it may.
  std::string refusal_of(const Session& session, const kv::Command& row, kv::Args args);
  /// If the present users allow them all, it renews Session::users_version. Errors:
  /// kRightsHaveChanged.
  Result<void> check_open_requests(Session& session);

  DenialLog& denials() { return denials_; }
  FailedLogins& failed_logins() { return failed_logins_; }

  void on_answer(Session& session, const AnsweredCommand& command) override;

 private:
  void ask_replica();
  void review(Session& session);
  bool may_keep_listening(const Session& session) const;
  void on_changed_by(Session& session);

  ServerContext& server_;
  kv::UserCache stored_ = {};
  std::shared_ptr<const kv::User> unchanged_default_;
  std::shared_ptr<const kv::User> default_;
  std::vector<CaughtUp> waiting_ = {};  ///< they share one question to the replica
  DenialLog denials_ = {};
  FailedLogins failed_logins_ = {};
};

/// For a command that runs alone. `then` runs after Users::catch_up, unless the connection has
/// ended.
using WhenCaughtUp = Fn<void(Session&, const Result<void>&, ReplyDone)>;
void reply_when_caught_up(Session& session, WhenCaughtUp then);

}  // namespace proa::server
