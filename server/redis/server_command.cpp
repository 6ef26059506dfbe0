#include "server/redis/server_command.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>

#include "kv/commands/syntax.hpp"
#include "kv/integer.hpp"
#include "kv/limits.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

constexpr std::array kServerFamilies = {
    &acl_commands,         &blocking_commands, &client_commands,     &cluster_commands,
    &command_commands,     &config_commands,   &connection_commands, &info_commands,
    &script_kill_commands, &sentinel_commands, &server_commands,     &slow_log_commands,
    &subscribe_commands,   &sync_commands,     &tracking_commands,   &transaction_commands};

/// The server's rows lie in one array, so the address of a row tells its command.
struct OwnCommands {
  std::vector<kv::Command> rows = {};
  std::vector<const ServerCommand*> commands = {};
};

const OwnCommands& own_commands() {
  static const OwnCommands own = [] {
    OwnCommands all;
    for (const auto family : kServerFamilies) {
      for (const ServerCommand& command : family()) {
        all.rows.push_back(command.row);
        all.commands.push_back(&command);
      }
    }
    return all;
  }();
  return own;
}

/// If both have a row, such as `config` or `config|help`, that of the server holds.
std::vector<const kv::Command*> merged_rows() {
  const std::vector<kv::Command>& own = own_commands().rows;
  std::vector<const kv::Command*> rows;
  rows.reserve(own.size() + kv::store_commands().rows().size());
  for (const kv::Command& row : own)
    rows.push_back(&row);
  for (const kv::Command* const row : kv::store_commands().rows()) {
    if (!row->has(kv::kInternal) && !std::ranges::contains(own, row->name, &kv::Command::name))
      rows.push_back(row);
  }
  return rows;
}

std::string unknown_command_text(kv::Args args) {
  std::string rest;
  for (const std::string_view argument : args.subspan(1)) {
    if (rest.size() >= kShownBytesMax) break;
    rest += "'" + std::string{argument.substr(0, kShownBytesMax - rest.size())} + "' ";
  }
  const std::string text = "ERR unknown command '" + shown(args.front()) + "'";
  return rest.empty() ? text : text + ", with args beginning with: " + rest;
}

}  // namespace

const kv::CommandTable& all_commands() {
  static const kv::CommandTable table{merged_rows()};
  return table;
}

const ServerCommand* server_command_of(const kv::Command& row) {
  if (row.run != nullptr) return nullptr;
  const OwnCommands& own = own_commands();
  if (std::less{}(&row, &own.rows.front()) || std::less{}(&own.rows.back(), &row)) return nullptr;
  return own.commands[static_cast<std::size_t>(&row - own.rows.data())];
}

std::vector<const kv::Command*> subcommands_of(const kv::Command& row) {
  const std::string prefix = std::string{row.name} + "|";
  const auto rows = all_commands().rows();
  std::vector<const kv::Command*> found;
  for (auto next = std::ranges::lower_bound(rows, prefix, {}, &kv::Command::name);
       next != rows.end() && (*next)->name.starts_with(prefix); ++next) {
    found.push_back(*next);
  }
  return found;
}

std::string unknown_subcommand_text(kv::Args args) {
  return "ERR unknown subcommand '" + shown(args[1]) + "'. Try " + to_upper(args[0]) + " HELP.";
}

ChosenCommand choose_command(kv::Args args) {
  const kv::Command* const row = all_commands().find(args);
  if (row == nullptr) return {.error = unknown_command_text(args)};
  const ServerCommand* const own = server_command_of(*row);
  const bool runs = row->run != nullptr || (own != nullptr && own->run != nullptr);
  if (!runs && args.size() > 1) return {.error = unknown_subcommand_text(args)};
  if (runs && row->takes(args.size())) return {.row = row, .own = own};
  return {.row = row,
          .own = own,
          .error = "ERR wrong number of arguments for '" + std::string{row->name} + "' command"};
}

void run_command(const kv::Command& row, Session& session, kv::Args args) {
  const ServerContext& server = *session.server;
  const bool is_timed = !row.has(kv::kFast);  // reading the clock would take longer
  const Instant start = is_timed ? server.runtime->now() : Instant{};
  const std::uint8_t database = session.database;
  server_command_of(row)->run(session, args);
  if (session.later != nullptr) return;
  if (!session.reply.inserted.empty()) session.reply = {.text = session.reply.joined()};
  const Duration time = is_timed ? server.runtime->now() - start : Duration{};
  const std::string_view text = session.reply.text;
  session.note({.row = &row,
                .args = args,
                .database = database,
                .microseconds = static_cast<std::uint32_t>(time / std::chrono::microseconds{1}),
                .error = text.starts_with('-') ? text : std::string_view{}});
}

std::optional<std::uint8_t> database_named(std::string_view word) {
  const auto number = kv::parse_integer(word);
  if (!number || *number < 0 || *number >= std::int64_t{kv::kDatabases}) return std::nullopt;
  return static_cast<std::uint8_t>(*number);
}

void reply_ok(Session& session, kv::Args) { session.writer().ok(); }
void reply_zero(Session& session, kv::Args) { session.writer().integer(0); }
void reply_empty(Session& session, kv::Args) { session.writer().array(0); }

void reply_help(Session& session, kv::Args args) {
  kv::ReplyWriter out = session.writer();
  kv::write_help(out, *all_commands().find(args), all_commands().rows());
}

}  // namespace proa::server
