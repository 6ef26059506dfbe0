#include "server/redis/denial_log.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "kv/users/rights.hpp"
#include "kv/users/seconds.hpp"
#include "server/redis/client_description.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

// As in Redis, a denial counts for one of the latest entries if that has its cause and is recent.
constexpr std::size_t kComparedDenials = 10;
constexpr std::int64_t kSameDenialMilliseconds = 60'000;

std::string_view context_of_denial(const Session& session) {
  return session.transaction || session.is_in_exec ? "multi" : "toplevel";
}

std::string text_for_denial(std::string_view text) {
  return std::string{text.substr(0, DenialLog::kTextBytesMax)};
}

}  // namespace

void DenialLog::add(const Session& session, const kv::Denial& denial) {
  constexpr auto kReasons = std::to_array<std::string_view>({"command", "key", "channel"});
  count(session, {.reason = kReasons.at(std::to_underlying(denial.reason)),
                  .context = context_of_denial(session),
                  .object = text_for_denial(denial.object),
                  .user = session.user_name});
}

void DenialLog::add_login(const Session& session, std::string_view user) {
  count(session, {.reason = "auth",
                  .context = context_of_denial(session),
                  .object = std::string{session.last_command},
                  .user = text_for_denial(user)});
}

void DenialLog::add_from_script(const Session& session, std::string_view error) {
  constexpr std::string_view kStart = "-ERR ACL failure in script: ";
  constexpr std::string_view kBeforeCommand = " has no permissions to run the '";
  if (!error.starts_with(kStart)) return;
  const std::string_view text = error.substr(kStart.size(), kTextBytesMax);
  Cause cause{.context = "lua", .user = session.user_name};
  if (const std::size_t at = text.find(kBeforeCommand); at != std::string_view::npos) {
    const std::string_view rest = text.substr(at + kBeforeCommand.size());
    cause.reason = "command";
    cause.object = rest.substr(0, rest.find('\''));
  } else {
    cause.reason = text.contains("to access a channel") ? "channel" : "key";
  }
  count(session, std::move(cause));
}

void DenialLog::count(const Session& session, Cause cause) {
  const kv::UnixTime now = kv::unix_time(session.server->runtime->wall_clock());
  const auto latest = entries_ | std::views::take(kComparedDenials);
  const auto same = std::ranges::find_if(latest, [&](const Entry& one) {
    return one.cause == cause &&
           now.milliseconds - one.updated.milliseconds <= kSameDenialMilliseconds;
  });
  if (same == latest.end()) {
    entries_.push_front({.cause = std::move(cause), .id = next_id_++, .created = now});
    if (entries_.size() > kEntriesMax) entries_.pop_back();
  } else {
    std::rotate(entries_.begin(), same, same + 1);
  }
  Entry& entry = entries_.front();
  ++entry.count;
  entry.updated = now;
  const std::string line = describe(*session.connection);
  entry.client = text_for_denial(std::string_view{line}.substr(0, line.size() - 1));
}

void DenialLog::write(kv::ReplyWriter out, std::size_t count, kv::UnixTime now) const {
  const auto text = [&out](std::string_view name, std::string_view value) {
    out.bulk(name);
    out.bulk(value);
  };
  const auto number = [&out](std::string_view name, auto value) {
    out.bulk(name);
    out.integer(static_cast<std::int64_t>(value));
  };
  const std::size_t shown = std::min(count, entries_.size());
  out.array(shown);
  for (const Entry& entry : entries_ | std::views::take(shown)) {
    out.map(10);
    number("count", entry.count);
    text("reason", entry.cause.reason);
    text("context", entry.cause.context);
    text("object", entry.cause.object);
    text("username", entry.cause.user);
    out.bulk("age-seconds");
    out.number(kv::seconds_between(entry.updated, std::max(now, entry.updated)));
    text("client-info", entry.client);
    number("entry-id", entry.id);
    number("timestamp-created", entry.created.milliseconds);
    number("timestamp-last-updated", entry.updated.milliseconds);
  }
}

}  // namespace proa::server
