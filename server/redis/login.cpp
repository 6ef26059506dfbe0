#include "server/redis/login.hpp"

#include <memory>
#include <string>
#include <utility>

#include "kv/sha.hpp"
#include "proa/base/detail/hex.hpp"
#include "server/redis/client_connection.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/users.hpp"

namespace proa::server {
namespace {

constexpr std::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";
constexpr std::string_view kNoPasswordIsSet =
    "ERR AUTH <password> called without any password configured for the default user. Are you sure "
    "your configuration is correct?";
constexpr std::string_view kTooManyLogins =
    "ERR too many failed logins for this user from this address; try again later";

std::string user_name_for_log(std::string_view name) {
  std::string text;
  for (const char letter : shown(name)) {
    const bool is_plain = letter > ' ' && letter <= '~' && letter != '\\' && letter != '\'';
    text += is_plain ? std::string{letter} : "\\x" + to_hex(std::string_view{&letter, 1});
  }
  return text;
}

/// One AUTH or HELLO. It is used only while its connection lives.
class LoginAttempt : public std::enable_shared_from_this<LoginAttempt> {
 public:
  LoginAttempt(Session& session, const Credentials& credentials, Fn<void(Session&)> logged_in)
      : session_(session),
        users_(*session.server->users),
        name_(credentials.user.value_or(kv::kDefaultUser).substr(0, kv::kUserNameBytesMax + 1)),
        names_user_(credentials.user.has_value()),
        password_hash_(kv::sha256_of(credentials.password)),
        logged_in_(std::move(logged_in)) {}

  // A server that knows no user asks no other one about the password of its settings. So a cluster
  // without users needs no leader for it.
  void begin() {
    const bool has_users = users_.version() > 0;
    if (has_users && session_.is_in_exec) return session_.writer().error(kNotInTransaction);
    if (!has_users) {
      const std::string_view error = check();
      if (error.empty() || error == kTooManyLogins || session_.is_in_exec)
        return write_reply(error, /*is_confirmed=*/false);
    }
    const auto self = shared_from_this();
    reply_when_caught_up(session_, [self](Session&, const Result<void>& caught_up, ReplyDone done) {
      self->on_caught_up(caught_up, std::move(done));
    });
    session_.later->abandon = [self] { self->abandon(); };
  }

 private:
  Runtime& runtime() const { return *session_.server->runtime; }

  /// Returns the error, or nothing. An attempt counts as one failure at most.
  std::string_view check() {
    FailedLogins& failures = users_.failed_logins();
    const std::shared_ptr<const kv::User> user = users_.find_for(session_, name_);
    if (!names_user_ && !user->needs_password) return kNoPasswordIsSet;
    const FailedLogins::Source source{.host = parts_of(session_.remote).host,
                                      .user = user == nullptr ? "" : name_};
    if (!answer_at_ && failures.refuses(source, runtime().now())) return kTooManyLogins;
    if (user != nullptr && user->accepts(password_hash_)) return {};
    if (!answer_at_) answer_at_ = failures.add(source, password_hash_, runtime().now());
    return kWrongPassword;
  }

  void write_reply(std::string_view error, bool is_confirmed) {
    if (!error.empty()) {
      if (error != kNoPasswordIsSet) report_failure();
      return session_.writer().error(error);
    }
    Users::set_user(session_, name_, users_.find_for(session_, name_));
    session_.login = {.password_hash = password_hash_, .is_confirmed = is_confirmed};
    session_.needs_login = false;
    logged_in_(session_);
  }

  void report_failure() {
    users_.denials().add_login(session_, name_);
    const auto unlogged = users_.failed_logins().count_for_log(runtime().now());
    if (!unlogged) return;
    std::string line =
        "client " + session_.remote + " has failed to log in as '" + user_name_for_log(name_) + "'";
    if (*unlogged > 0) line += "; " + std::to_string(*unlogged) + " more failures, see ACL LOG";
    session_.server->log(LogLevel::warn, line);
  }

  void on_caught_up(const Result<void>& caught_up, ReplyDone done) {
    const bool needs_no_leader = users_.version() == 0 && name_ == kv::kDefaultUser;
    if (!caught_up && !needs_no_leader) return done(fail(caught_up.error()));
    const std::string_view error = check();
    write_reply(error, caught_up.has_value());
    reply_ = std::exchange(session_.reply.text, {});
    done_ = std::move(done);
    if (error != kWrongPassword || answer_at_ <= runtime().now()) return answer();
    if (is_abandoned_) return abandon();
    timer_ = runtime().start_timer(answer_at_.value_or(Instant{}),
                                   [self = shared_from_this()] { self->answer(); });
  }

  void answer() {
    if (done_) std::exchange(done_, {})(one_reply(std::move(reply_)));
  }

  /// The pause ends early, so the client gets no further attempt on this connection.
  void abandon() {
    is_abandoned_ = true;
    if (!done_) return;
    runtime().cancel_timer(timer_);
    session_.connection->dismiss();
    answer();
  }

  Session& session_;
  Users& users_;
  std::string name_;
  bool names_user_;
  std::string password_hash_;
  Fn<void(Session&)> logged_in_;
  std::optional<Instant> answer_at_ = {};  ///< if it fails
  std::string reply_ = {};
  ReplyDone done_ = {};  ///< during the pause
  TimerId timer_ = {};
  bool is_abandoned_ = false;
};

}  // namespace

void log_in(Session& session, const Credentials& credentials, Fn<void(Session&)> logged_in) {
  std::make_shared<LoginAttempt>(session, credentials, std::move(logged_in))->begin();
}

bool logs_in_at_once(const Session& session, const Credentials& credentials) {
  Users& users = *session.server->users;
  if (users.version() > 0) return false;
  const auto user = users.find_for(session, credentials.user.value_or(kv::kDefaultUser));
  return user != nullptr && user->accepts(kv::sha256_of(credentials.password));
}

}  // namespace proa::server
