#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kv/commands/command.hpp"
#include "kv/data/value.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/bytes.hpp"

// The entries of `proa import`, each a batch of one internal command. The store keeps a text with
// the progress of the import, which only the program understands. A piece names the text that it
// expects and the text that it leaves, and has no effect if the store has another one. So a piece
// is applied once, after the one before it, however often it is sent.
//
// From `begin` to `end` the store refuses the writes of clients, and its time stands still.
//
// Each reply is an array of four strings: the progress; the id of the import, if one is under way;
// the command that has failed in it, after which no piece is applied; and the error of this entry.

namespace proa::kv::imports {

inline constexpr std::string_view kStatusCommand = "proa.import.status";
inline constexpr std::string_view kBeginCommand = "proa.import.begin";
inline constexpr std::string_view kKeysCommand = "proa.import.keys";
inline constexpr std::string_view kWritesCommand = "proa.import.writes";
inline constexpr std::string_view kFunctionCommand = "proa.import.function";
inline constexpr std::string_view kEndCommand = "proa.import.end";

/// From one text of the progress to the next. A store without an import has the empty text.
struct Move {
  std::string_view from = {};
  std::string_view to = {};
};

/// What `begin` does if the store has keys.
enum class PresentKeys : std::uint8_t { refuse, flush, keep };

struct Keys {
  std::string_view records = {};  ///< a range of an RDB file that has only keys
  std::uint16_t version = 0;
  std::uint64_t database = 0;      ///< at the beginning of the range
  std::uint64_t memory_bytes = 0;  ///< that the keys will need
  bool extends = false;            ///< the values are later parts, see value_parts.hpp
};

SharedBytes status_batch();
/// It also replaces an import that is under way.
SharedBytes begin_batch(Move move, std::string_view id, PresentKeys present);
SharedBytes keys_batch(Move move, const Keys& keys);
/// `writes`: a batch of commands for which is_imported_write holds; it may have none.
SharedBytes writes_batch(Move move, ByteView writes, std::uint64_t memory_bytes);
/// For a subcommand of FUNCTION. After an error the progress stays.
SharedBytes function_batch(Move move, Args command);
/// Ends the import with this id, whatever its progress is.
SharedBytes end_batch(std::string_view id, std::string_view progress);

/// A command of clients that changes keys or publishes.
bool is_imported_write(const Command& command);
/// For Keys::records, with the version rdb::kRedis88.
std::string record_of(std::string_view name, UnixTime deadline, const Value& value);

}  // namespace proa::kv::imports
