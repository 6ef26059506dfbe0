#include <algorithm>
#include <array>
#include <format>
#include <utility>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"
#include "server/redis/tracking.hpp"

namespace proa::server {
namespace {

// Of a client. Each change of a key is compared with each prefix.
constexpr std::size_t kPrefixesMax = 1024;
constexpr std::size_t kPrefixBytesMax = 1024;

// These functions return an error, or nothing.

std::string parse_redirect(const Session& session, std::string_view word, TrackingOptions& into) {
  if (into.redirect != 0) return "ERR A client can only redirect to a single other client";
  const auto id = kv::parse_integer(word);
  if (!id) return "ERR value is not an integer or out of range";
  into.redirect = static_cast<std::uint64_t>(*id);
  if (session.server->clients.contains(into.redirect)) return {};
  return "ERR The client ID you want redirect to does not exist";
}

std::string parse_tracking(const Session& session, kv::Args words, TrackingOptions& into) {
  using Switch = std::pair<std::string_view, bool TrackingOptions::*>;
  constexpr auto kSwitches = std::to_array<Switch>({{"bcast", &TrackingOptions::broadcasts},
                                                    {"optin", &TrackingOptions::opts_in},
                                                    {"optout", &TrackingOptions::opts_out},
                                                    {"noloop", &TrackingOptions::skips_own}});
  for (std::size_t at = 0; at < words.size(); ++at) {
    const auto is = [&](std::string_view word) { return equal_ignoring_case(words[at], word); };
    const bool has_value = at + 1 < words.size();
    if (const auto* const found = std::ranges::find_if(kSwitches, is, &Switch::first);
        found != kSwitches.end()) {
      into.*found->second = true;
    } else if (has_value && is("prefix")) {
      into.prefixes.emplace_back(words[++at]);
    } else if (has_value && is("redirect")) {
      if (std::string error = parse_redirect(session, words[++at], into); !error.empty())
        return error;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

std::string check_prefixes(std::span<const std::string> added, std::span<const std::string> old) {
  const auto is_long = [](const std::string& prefix) { return prefix.size() > kPrefixBytesMax; };
  if (added.size() + old.size() > kPrefixesMax || std::ranges::any_of(added, is_long))
    return "ERR a client has at most 1024 prefixes of 1024 bytes";
  for (std::size_t at = 0; at < added.size(); ++at) {
    const std::string& prefix = added[at];
    const auto overlaps = [&](const std::string& other) {
      return prefix.starts_with(other) || other.starts_with(prefix);
    };
    for (const auto& [others, which] :
         {std::pair{old, "an existing"}, std::pair{added.subspan(at + 1), "another provided"}}) {
      const auto other = std::ranges::find_if(others, overlaps);
      if (other == others.end()) continue;
      return std::format(
          "ERR Prefix '{}' overlaps with {} prefix '{}'. Prefixes for a single client must not "
          "overlap.",
          prefix, which, *other);
    }
  }
  return {};
}

std::string check_tracking(const TrackingOptions& wanted, const Tracking::Client* client) {
  constexpr std::string_view kSwitchError =
      " before disabling tracking for this client, and then re-enabling it with a different mode.";
  const TrackingOptions none{.broadcasts = wanted.broadcasts};
  const TrackingOptions& old = client == nullptr ? none : client->options;
  if (!wanted.broadcasts && !wanted.prefixes.empty())
    return "ERR PREFIX option requires BCAST mode to be enabled";
  if (wanted.broadcasts != old.broadcasts)
    return std::format("ERR You can't switch BCAST mode on/off{}", kSwitchError);
  if (wanted.broadcasts && (wanted.opts_in || wanted.opts_out))
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (wanted.opts_in && wanted.opts_out)
    return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  if ((wanted.opts_in && old.opts_out) || (wanted.opts_out && old.opts_in))
    return std::format("ERR You can't switch OPTIN/OPTOUT mode{}", kSwitchError);
  return check_prefixes(wanted.prefixes, old.prefixes);
}

void client_tracking(Session& session, kv::Args args) {
  Tracking& tracking = *session.server->tracking;
  TrackingOptions options;
  const bool starts = equal_ignoring_case(args[2], "on");
  std::string error = parse_tracking(session, args.subspan(3), options);
  if (error.empty() && starts) error = check_tracking(options, tracking.find(session));
  if (!error.empty()) return session.writer().error(error);
  if (!starts && !equal_ignoring_case(args[2], "off")) return session.writer().syntax_error();
  starts ? tracking.start(session, std::move(options)) : tracking.stop(session);
  session.writer().ok();
}

void client_caching(Session& session, kv::Args args) {
  Tracking::Client* const client = session.server->tracking->find(session);
  kv::ReplyWriter out = session.writer();
  if (client == nullptr) {
    return out.error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  }
  const bool is_yes = equal_ignoring_case(args[2], "yes");
  if (!is_yes && !equal_ignoring_case(args[2], "no")) return out.syntax_error();
  if (is_yes && !client->options.opts_in)
    return out.error(
        "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  if (!is_yes && !client->options.opts_out)
    return out.error(
        "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  if (!session.is_in_exec) client->caching = Tracking::Client::Caching::next;
  out.ok();
}

void client_getredir(Session& session, kv::Args) {
  const Tracking::Client* const client = session.server->tracking->find(session);
  client == nullptr ? session.writer().integer(-1)
                    : session.writer().count(client->options.redirect);
}

void client_trackinginfo(Session& session, kv::Args args) {
  using namespace std::string_view_literals;
  const Tracking::Client off;
  const Tracking::Client* const found = session.server->tracking->find(session);
  const Tracking::Client& client = found == nullptr ? off : *found;
  const TrackingOptions& options = client.options;
  const bool is_caching = client.caching == Tracking::Client::Caching::next;
  using Flag = std::pair<bool, std::string_view>;
  const auto flags = std::to_array<Flag>({{found != nullptr, "on"},
                                          {found == nullptr, "off"},
                                          {options.broadcasts, "bcast"},
                                          {options.opts_in, "optin"},
                                          {options.opts_in && is_caching, "caching-yes"},
                                          {options.opts_out, "optout"},
                                          {options.opts_out && is_caching, "caching-no"},
                                          {options.skips_own, "noloop"},
                                          {client.has_broken_redirect, "broken_redirect"}});
  kv::ReplyWriter out = session.writer();
  out.map(3);
  out.bulk("flags"sv);
  out.set(static_cast<std::uint64_t>(std::ranges::count(flags, true, &Flag::first)));
  for (const auto& [holds, name] : flags)
    if (holds) out.bulk(name);
  out.bulk("redirect"sv);
  client_getredir(session, args);
  out.bulk("prefixes"sv);
  out.array(options.prefixes.size());
  for (const std::string_view prefix : options.prefixes)
    out.bulk(prefix);
}

constexpr auto kTrackingCommands = std::to_array<ServerCommand>({
    {{.name = "client|caching",
      .arity = 3,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "6.0.0",
      .syntax = "mode{yes=YES no=NO}",
      .summary = "Says whether the keys of the next command are tracked."},
     client_caching},
    {{.name = "client|getredir",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "6.0.0",
      .summary = "Returns the client that gets the invalidations."},
     client_getredir},
    {{.name = "client|tracking",
      .arity = -3,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "6.0.0",
      .syntax = "status{on=ON off=OFF} client-id:integer=REDIRECT? prefix:string=PREFIX?* "
                "bcast=BCAST? optin=OPTIN? optout=OPTOUT? noloop=NOLOOP?",
      .summary = "Starts or stops messages about changes of the keys that a client caches."},
     client_tracking,
     kAlone},
    {{.name = "client|trackinginfo",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "6.2.0",
      .summary = "Returns the options of CLIENT TRACKING."},
     client_trackinginfo},
});

}  // namespace

std::span<const ServerCommand> tracking_commands() { return kTrackingCommands; }

}  // namespace proa::server
