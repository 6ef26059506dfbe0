#include "cli/import/stream_pieces.hpp"

#include <algorithm>
#include <utility>

#include "cli/import/relative_deadlines.hpp"
#include "kv/commands/command_table.hpp"
#include "kv/imports/pieces.hpp"
#include "kv/integer.hpp"
#include "kv/rdb/record_reader.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::cli {
namespace {

constexpr std::size_t kWritesBytes = std::size_t{512} << 10;
/// With kWritesBytes before it, such a transaction fits into an entry.
constexpr std::size_t kTransactionBytesMax = std::size_t{32} << 20;
/// As kv/memory_need.cpp counts a key and an argument.
constexpr std::uint64_t kMemoryPerWrite = 96;
constexpr std::uint64_t kMemoryPerArgument = 32;

bool is_function_command(const kv::Command& command) {
  return command.name.starts_with("function|") && command.run != nullptr;
}

/// Its name and its first argument, which is mostly a key.
std::string shown_command(kv::Args args) {
  return "the command " + kv::rdb::quoted_name(to_upper(args[0].substr(0, 100))) +
         (args.size() > 1 ? " with " + kv::rdb::quoted_name(args[1]) : "");
}

}  // namespace

void StreamPieces::add(std::string_view bytes, kv::UnixTime now) {
  unread_ += bytes;
  std::size_t used = 0;
  while (problem_.empty()) {
    const auto request = parser_.next(view_of(unread_).subspan(used));
    if (!request) problem_ = "the source has sent an invalid command: " + request.error().detail;
    if (!request || !*request) break;
    used += (*request)->bytes;
    take(**request, now);
  }
  unread_.erase(0, used);
  end_piece();
}

void StreamPieces::take(const resp::Request& request, kv::UnixTime now) {
  if (parser_.is_skipping() || !request.refusal.empty()) {
    problem_ = "the source has sent a command above 48 MiB, or an argument above 32 MiB";
    return;
  }
  // The parts of a longer transaction become visible one by one.
  if (held_bytes_ + request.bytes > kTransactionBytesMax) {
    release();
    end_piece();
  }
  parsed_.offset += request.bytes;
  held_bytes_ += request.bytes;
  if (request.arguments.empty() || take_control(request.arguments)) {
    held_.push_back(parsed_);
  } else {
    hold(request.arguments, now);
  }
  if (is_in_transaction_ || !problem_.empty()) return;
  release();
  if (writes_.bytes() >= kWritesBytes) end_piece();
}

/// True for a command that changes no data. Each offset is acknowledged, so GETACK needs nothing.
/// Clients load their scripts again after NOSCRIPT.
bool StreamPieces::take_control(kv::Args args) {
  const auto is = [&](std::string_view name) { return equal_ignoring_case(args[0], name); };
  if (is("multi") || is("exec")) {
    is_in_transaction_ = is("multi");
    return true;
  }
  if (const auto number =
          is("select") && args.size() == 2 ? kv::parse_integer(args[1]) : std::nullopt) {
    parsed_.database = static_cast<std::uint64_t>(*number);
    return true;
  }
  return is("ping") || is("replconf") || is("script") || is("pfcount");
}

void StreamPieces::hold(kv::Args args, kv::UnixTime now) {
  Held held = parsed_;
  held.words.assign(args.begin(), args.end());
  held.words.front() = to_lower(args[0]);
  make_deadline_absolute(held.words, now);
  held.command = kv::store_commands().find(
      std::vector<std::string_view>{held.words.begin(), held.words.end()});
  const kv::Command* const command = held.command;
  if (command == nullptr || !command->takes(held.words.size()) ||
      (!kv::imports::is_imported_write(*command) && !is_function_command(*command))) {
    problem_ = "the source has sent " + shown_command(args) + ", which Proa cannot follow";
    if (held.words.front().starts_with("eval")) problem_ += " without lua-replicate-commands";
  } else if (held.database >= kv::kDatabases && command->group != kv::Group::pubsub) {
    problem_ = "the source has sent " + shown_command(args) + " for database " +
               std::to_string(held.database) + ", and Proa has 0 to 15";
  } else {
    held_.push_back(std::move(held));
  }
}

void StreamPieces::release() {
  for (Held& held : held_) {
    const bool is_function = held.command != nullptr && is_function_command(*held.command);
    if (is_function) end_piece();
    if (!open_) open_.emplace();
    open_->offset = held.offset;
    open_->database = held.database;
    if (is_function) {
      // The cluster may have had such a library before the import.
      if (held.command->name == "function|load" && held.words.size() == 3)
        held.words.insert(held.words.begin() + 2, "REPLACE");
      open_->function = std::move(held.words);
      end_piece();
    } else if (held.command != nullptr) {
      add_write(held);
    }
  }
  held_.clear();
  held_bytes_ = 0;
}

/// A string that is extended mostly exists, so only the longest one counts.
void StreamPieces::add_write(const Held& held) {
  const std::vector<std::string_view> args{held.words.begin(), held.words.end()};
  const std::size_t before = writes_.bytes();
  writes_.add({.database = static_cast<std::uint8_t>(held.database % kv::kDatabases)}, args);
  if (held.command->has(kv::kDenyOom)) {
    open_->memory_bytes +=
        kMemoryPerWrite + kMemoryPerArgument * (args.size() - 1) + writes_.bytes() - before;
  }
  if (held.command->extends_to != nullptr)
    longest_string_ = std::max(longest_string_, held.command->extends_to(args));
}

void StreamPieces::end_piece() {
  if (!open_) return;
  open_->writes = std::exchange(writes_, kv::BatchWriter{}).take();
  open_->memory_bytes += std::exchange(longest_string_, 0);
  ready_.push_back(*std::move(open_));
  open_.reset();
}

std::optional<StreamPiece> StreamPieces::next() {
  if (ready_.empty()) return std::nullopt;
  StreamPiece first = std::move(ready_.front());
  ready_.pop_front();
  return first;
}

}  // namespace proa::cli
