#include "server/redis/monitors.hpp"

#include <algorithm>
#include <ranges>
#include <string>

#include "server/redis/client_connection.hpp"
#include "server/redis/pushes.hpp"
#include "server/redis/shown_arguments.hpp"

namespace proa::server {
namespace {

void append_quoted(std::string& line, std::string_view text) {
  constexpr std::string_view kEscaped = "\\\"\n\r\t\a\b";
  constexpr std::string_view kLetters = "\\\"nrtab";
  constexpr std::string_view kDigits = "0123456789abcdef";
  line += " \"";
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte >= ' ' && byte <= '~' && letter != '\\' && letter != '"') {
      line += letter;
    } else if (const std::size_t place = kEscaped.find(letter); place != std::string_view::npos) {
      line += {'\\', kLetters[place]};
    } else {
      line += {'\\', 'x', kDigits[byte / 16U], kDigits[byte % 16U]};
    }
  }
  line += '"';
}

std::string monitor_line(const Session& sender, const kv::Command& row, kv::Args args,
                         std::uint8_t database) {
  const WallTime now = sender.server->runtime->wall_clock();
  const std::string six_digits = std::to_string(1'000'000 + now.nanoseconds / 1000).substr(1);
  std::string line = "+" + std::to_string(now.unix_seconds) + "." + six_digits + " [" +
                     std::to_string(database) + " " + sender.remote + "]";
  std::size_t at = 0;
  for (std::size_t room = Monitors::kShownBytesMax; at < args.size() && room > 0; ++at) {
    append_quoted(line, shown_argument(row, args, at, room));
    room -= std::min(room, args[at].size() + 3);
  }
  if (at < args.size()) append_quoted(line, more_arguments_text(args.size() - at));
  line += "\r\n";
  return line;
}

}  // namespace

void Monitors::add(Session& session) { sessions_.emplace(session.id, &session); }

void Monitors::on_close(Session& session) { sessions_.erase(session.id); }

void Monitors::send(const Session& sender, const kv::Command& row, kv::Args args,
                    std::uint8_t database) {
  const SharedBytes line = SharedBytes::take(monitor_line(sender, row, args, database));
  for (Session* const monitor : std::views::values(sessions_))
    if (takes_push(*monitor)) monitor->connection->push(line);
}

}  // namespace proa::server
