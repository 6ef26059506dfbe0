#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "kv/batch.hpp"
#include "kv/commands/call.hpp"
#include "kv/commands/command_table.hpp"
#include "kv/commands/definition_commands.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/script_host.hpp"
#include "kv/imports/pieces.hpp"
#include "kv/imports/value_parts.hpp"
#include "kv/integer.hpp"
#include "kv/rdb/record_reader.hpp"

// The commands of pieces.hpp.

namespace proa::kv {
namespace {

// Names of Defined::importing, beside kFollowing.
constexpr std::string_view kImportProgress = "progress";
constexpr std::string_view kImportFailure = "failure";

constexpr std::string_view kInvalidPiece = "the piece is invalid";
/// Only the first bytes of the reply to an inner command matter.
constexpr std::size_t kInnerReplyBytesMax = 256;
constexpr std::size_t kKeysPerImportPrefetch = 32;

std::string_view imported_text(const Call& call, std::string_view name) {
  return call.keys.definitions().find(Defined::importing, name).value_or("");
}

/// Eviction could delete a key between two of its parts, or one that the source then changes.
std::string_view obstacle_to_import(const Call& call) {
  if (call.keys.settings().policy == EvictionPolicy::noeviction) return {};
  return "the cluster may evict keys, which an import does not allow; run CONFIG SET "
         "maxmemory-policy noeviction there, and set it back after the import";
}

void reply_import_state(Call& call, std::string_view error = {}) {
  call.reply.array(4);
  for (const std::string_view name : {kImportProgress, kFollowing, kImportFailure})
    call.reply.bulk(imported_text(call, name));
  call.reply.bulk(error.empty() ? obstacle_to_import(call) : error);
}

bool has_expected_progress(const Call& call) {
  return imported_text(call, kImportProgress) == call.args[1] && obstacle_to_import(call).empty();
}

bool is_next_piece(const Call& call) {
  return has_expected_progress(call) && !imported_text(call, kFollowing).empty() &&
         imported_text(call, kImportFailure).empty();
}

void define_for_import(Call& call, std::string_view name, std::string_view text) {
  call.keys.definitions_to_change()->set(Defined::importing, name, text);
}

std::uint64_t number_in_piece(Args args, std::size_t at) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(parse_integer(args[at]).value_or(0), 0));
}

std::uint64_t further_bytes_of_piece(Args args) {
  return args.size() > 3 ? number_in_piece(args, 3) : 0;
}

/// A piece that is applied in part.
struct PieceFailure {
  std::string what = {};  ///< it is stored, so it has no text that a later version may change
  std::string why = {};
};

/// Applies the data of one piece.
class PieceRunner {
 public:
  explicit PieceRunner(Call& call) : call_(call) {}

  std::optional<PieceFailure> load_keys() {
    constexpr std::uint64_t kExpandedBytesMax = kStringBytesMax;
    rdb::MemorySource source{call_.args[4]};
    rdb::Reader from{source, kExpandedBytesMax};
    rdb::RecordReader records{from, static_cast<std::uint16_t>(number_in_piece(call_.args, 5)),
                              number_in_piece(call_.args, 6)};
    while (!source.rest().empty()) {
      Result<rdb::FileRecord> record = records.next();
      if (!record) return PieceFailure{"a value", std::move(record).error().detail};
      auto* const key = std::get_if<rdb::KeyRecord>(&*record);
      if (key == nullptr || key->name.size() > kKeyBytesMax || records.database() >= kDatabases)
        return PieceFailure{"a value", std::string{kInvalidPiece}};
      if (records.database() != call_.keys.database() || keys_.size() == kKeysPerImportPrefetch) {
        if (auto failure = store_keys()) return failure;
        call_.keys.select(static_cast<std::uint8_t>(records.database()));
      }
      keys_.push_back(std::move(*key));
    }
    return store_keys();
  }

  std::optional<PieceFailure> run_writes() {
    Batch batch;
    if (!batch.decode(view_of(call_.args[4])))
      return PieceFailure{"a command", std::string{kInvalidPiece}};
    for (const Batch::Step& step : batch.steps) {
      const Args args = batch.args_of(step);
      std::string error = run_write(*step.command, step.context.database, args);
      if (error.empty()) continue;
      std::string what = to_upper(step.command->name);
      if (!positions_.empty()) what += " of " + rdb::quoted_name(args[positions_.front()]);
      return PieceFailure{std::move(what), std::move(error)};
    }
    return std::nullopt;
  }

 private:
  /// A key is absent before a later part only if all of it has expired.
  std::optional<PieceFailure> store_keys() {
    names_.clear();
    for (const rdb::KeyRecord& key : keys_)
      names_.emplace_back(key.name);
    call_.keys.prefetch(names_);
    for (rdb::KeyRecord& key : keys_) {
      if (!call_.is(7, "1") || call_.keys.peek(key.name) == nullptr) {
        call_.keys.put(key.name, std::move(key.value), key.deadline);
      } else if (!extend_value(call_.keys, key.name, key.value)) {
        return PieceFailure{"a part of " + rdb::quoted_name(key.name), std::string{kInvalidPiece}};
      }
    }
    call_.keys.end_inner_command(call_.reply);
    keys_.clear();
    return std::nullopt;
  }

  /// Returns the error, if there is one.
  std::string run_write(const Command& command, std::uint8_t database, Args args) {
    command.find_keys(args, positions_);
    if (!imports::is_imported_write(command)) return std::string{kInvalidPiece};
    const auto is_long = [&](std::size_t at) { return args[at].size() > kKeyBytesMax; };
    if (std::ranges::any_of(positions_, is_long))
      return "the key is longer than " + std::to_string(kKeyBytesMax) + " bytes";
    reply_.text.clear();
    reply_.inserted.clear();
    ReplyWriter reply{Protocol::resp2, &reply_, kInnerReplyBytesMax};
    call_.keys.end_inner_command(reply);
    call_.keys.select(database);
    Call inner{command, args, call_.keys, reply, Random{call_.random.next()}};
    command.run(inner);
    call_.keys.end_inner_command(call_.reply);
    return reply_.text.starts_with('-') ? reply_.text.substr(1, reply_.text.find('\r') - 1) : "";
  }

  Call& call_;
  std::vector<rdb::KeyRecord> keys_ = {};  ///< of the selected database
  std::vector<std::string_view> names_ = {};
  std::vector<std::size_t> positions_ = {};
  ReplyBytes reply_ = {};
};

void import_piece(Call& call) {
  if (!is_next_piece(call)) return reply_import_state(call);
  PieceRunner runner{call};
  const auto failure =
      call.command.name == imports::kKeysCommand ? runner.load_keys() : runner.run_writes();
  failure ? define_for_import(call, kImportFailure, failure->what)
          : define_for_import(call, kImportProgress, call.args[2]);
  reply_import_state(call, failure ? failure->why : "");
}

void import_function(Call& call) {
  if (!is_next_piece(call)) return reply_import_state(call);
  const Args args = call.args.subspan(3);
  const Command* const command = store_commands().find(args);
  if (command == nullptr || !command->name.starts_with("function|") || command->run == nullptr ||
      !command->takes(args.size()))
    return reply_import_state(call, kInvalidPiece);
  ReplyBytes bytes;
  ReplyWriter reply{Protocol::resp2, &bytes, kInnerReplyBytesMax};
  Call inner{*command, args, call.keys, reply, call.random};
  inner.host = call.host;
  command->run(inner);
  if (bytes.text.starts_with('-'))
    return reply_import_state(call, bytes.text.substr(1, bytes.text.find('\r') - 1));
  const std::string kind = std::to_string(std::to_underlying(Defined::importing));
  const std::array<std::string_view, 4> define{kDefineCommand, kind, kImportProgress, call.args[2]};
  call.host->run(*store_commands().find(kDefineCommand), {}, define, bytes);
  reply_import_state(call);
}

void begin_import(Call& call) {
  using imports::PresentKeys;
  if (!has_expected_progress(call) || call.args[3].empty()) return reply_import_state(call);
  const std::uint64_t present = number_in_piece(call.args, 4);
  for (std::uint8_t database = 0; database < kDatabases; ++database) {
    call.keys.select(database);
    if (present == std::to_underlying(PresentKeys::flush)) call.keys.clear();
    if (present != std::to_underlying(PresentKeys::keep) && call.keys.size() > 0)
      return reply_import_state(call, "a client has just written a key; run proa import again");
  }
  Definitions& definitions = *call.keys.definitions_to_change();
  if (present == std::to_underlying(PresentKeys::flush)) {
    definitions.clear(Defined::library);
    definitions.clear(Defined::function);
  }
  definitions.clear(Defined::importing);
  define_for_import(call, kImportProgress, call.args[2]);
  define_for_import(call, kFollowing, call.args[3]);
  reply_import_state(call);
}

void end_import(Call& call) {
  if (!call.args[1].empty() && imported_text(call, kFollowing) == call.args[1]) {
    call.keys.definitions_to_change()->clear(Defined::importing);
    define_for_import(call, kImportProgress, call.args[2]);
  }
  reply_import_state(call);
}

constexpr Flags kImportFlags = kInternal | kNoScript;

constexpr auto kImportCommands = std::to_array<Command>({
    {.name = imports::kStatusCommand,
     .arity = 1,
     .flags = kLogged | kImportFlags,
     .group = Group::server,
     .summary = "Returns the state of the import, after all pieces that are in the log.",
     .run = [](Call& call) { reply_import_state(call); }},
    {.name = imports::kBeginCommand,
     .arity = 5,
     .flags = kWrite | kImportFlags,
     .group = Group::server,
     .syntax = "from to id present-keys:integer",
     .summary = "Begins an import.",
     .run = begin_import},
    {.name = imports::kKeysCommand,
     .arity = 8,
     .flags = kWrite | kDenyOom | kImportFlags,
     .group = Group::server,
     .syntax = "from to bytes:integer records version:integer database:integer extends:integer",
     .summary = "Stores the keys of a range of an RDB file.",
     .extends_to = further_bytes_of_piece,
     .run = import_piece},
    {.name = imports::kWritesCommand,
     .arity = 5,
     .flags = kWrite | kDenyOom | kImportFlags,
     .group = Group::server,
     .syntax = "from to bytes:integer batch",
     .summary = "Runs writes of the server that the import follows.",
     .extends_to = further_bytes_of_piece,
     .run = import_piece},
    {.name = imports::kFunctionCommand,
     .arity = -5,
     .flags = kWrite | kScript | kImportFlags,
     .group = Group::server,
     .syntax = "from to word*",
     .summary = "Runs a subcommand of FUNCTION for the import.",
     .run = import_function},
    {.name = imports::kEndCommand,
     .arity = 3,
     .flags = kLogged | kImportFlags,
     .group = Group::server,
     .syntax = "id progress",
     .summary = "Ends an import.",
     .run = end_import},
});

}  // namespace

std::span<const Command> import_commands() { return kImportCommands; }

}  // namespace proa::kv
