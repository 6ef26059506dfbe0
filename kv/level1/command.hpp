#pragma once

#include <array>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "kv/level1/query.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

enum class SetWhen : std::uint8_t {
  always = 0,
  missing = 1,
  present = 2,
  equal = 3,   ///< the key exists and has a certain value
  unequal = 4  ///< the key does not exist or has another value
};

enum class ExpiryKind : std::uint8_t {
  never = 0,
  keep = 1,   ///< what the key has
  after = 2,  ///< that many milliseconds after the time of the log
  at = 3      ///< Unix time in milliseconds
};
/// When a key expires.
struct Expiry {
  ExpiryKind kind = ExpiryKind::never;
  std::int64_t milliseconds = 0;  ///< for `after` at most kDurationMax
  friend bool operator==(const Expiry&, const Expiry&) = default;
};

/// Commands hold views: the request or the log entry must outlive them.
struct SetCommand {
  ByteView key = {};
  ByteView value = {};
  SetWhen when = SetWhen::always;
  bool reply_old_value = false;
  Expiry expiry = {};
  ByteView compare = {};     ///< the value for `equal` and `unequal`
  bool reply_count = false;  ///< 1 if the key was set and 0 if not, instead of OK and nil
};
/// Replies the number of keys that it deleted.
struct DeleteCommand {
  std::vector<ByteView> keys = {};
  SetWhen when = SetWhen::always;  ///< for each key, which must exist
  ByteView compare = {};           ///< the value for `equal` and `unequal`
  bool reply_old_value = false;    ///< of the first key, instead of the number
};
struct AddCommand {
  ByteView key = {};
  std::int64_t by = 0;
};
struct AppendCommand {
  ByteView key = {};
  ByteView value = {};
};
struct SetManyCommand {
  std::vector<std::pair<ByteView, ByteView>> pairs = {};
  bool only_if_all_missing = false;  ///< then it replies 1 if it set them and 0 if not
};

/// A query as a step of a transaction.
struct QueryStep {
  QueryKind kind = QueryKind::value;
  std::vector<ByteView> keys = {};
  std::array<std::int64_t, 2> numbers = {};
  ByteView pattern = {};
};

/// Moves the time of the log and removes keys that have expired. The leader appends it when
/// Store::next_deadline() is due.
struct ExpireCommand {};

/// Conditions of EXPIRE. A key without a deadline counts as one that expires last.
struct DeadlineWhen {
  bool missing = false;  ///< the key has no deadline; NX
  bool present = false;  ///< XX
  bool later = false;    ///< the new deadline is later; GT
  bool earlier = false;  ///< LT
  friend bool operator==(const DeadlineWhen&, const DeadlineWhen&) = default;
};
/// EXPIRE and PERSIST. Replies 1, or 0 if it changed nothing. A deadline that has passed deletes
/// the key.
struct SetDeadlineCommand {
  ByteView key = {};
  Expiry expiry = {};
  DeadlineWhen when = {};
  bool reply_value = false;  ///< of the key, instead of the number; GETEX
};

/// Adds a decimal number, see add_decimals(). Replies the sum.
struct AddDecimalCommand {
  ByteView key = {};
  ByteView by = {};
};
/// Writes into a value. Zeros fill what lies between its end and the offset.
struct SetRangeCommand {
  ByteView key = {};
  std::uint64_t offset = 0;
  ByteView value = {};
};
/// Gives a key another name; its deadline goes with it. Without `replace` the new name must be
/// free, and the reply is 1 or 0.
struct RenameCommand {
  ByteView from = {};
  ByteView to = {};
  bool replace = true;
};
struct CopyCommand {
  ByteView from = {};
  ByteView to = {};
  bool replace = false;
};
/// Deletes all keys.
struct FlushCommand {};
/// Sets a key that must not exist, unless `replace` is true.
struct RestoreCommand {
  ByteView key = {};
  SharedBytes value = {};  ///< decoded, so the request does not hold it
  Expiry expiry = {};
  bool replace = false;
};

using Step =
    std::variant<SetCommand, DeleteCommand, AddCommand, AppendCommand, SetManyCommand, QueryStep,
                 ExpireCommand, SetDeadlineCommand, AddDecimalCommand, SetRangeCommand,
                 RenameCommand, CopyCommand, FlushCommand, RestoreCommand>;

struct WatchedKey {
  ByteView key = {};
  std::int64_t version = 0;  ///< the reply to QueryKind::modified
};
/// The steps are one log entry, so no other command runs between them. If a watched key was set,
/// changed or deleted, or has expired, no step runs and the reply is Nil.
struct TransactionCommand {
  std::vector<Step> steps = {};
  std::vector<WatchedKey> watched = {};
};

/// A command in the log.
using Command =
    std::variant<SetCommand, DeleteCommand, AddCommand, AppendCommand, SetManyCommand,
                 TransactionCommand, ExpireCommand, SetDeadlineCommand, AddDecimalCommand,
                 SetRangeCommand, RenameCommand, CopyCommand, FlushCommand, RestoreCommand>;

/// The query as a step, which points into it. As the only step of a transaction it gets a place in
/// the log.
QueryStep step_of(const Query& query);
/// The opposite; it points into the memory of the step.
Query query_of(const QueryStep& step);

/// One entry of the log:
///
///     byte 0   version of this encoding, 1 or 2
///     byte 1   which command: its position in `Command`
///     set          flags (bits 0-1 when, bit 2 reply_old_value), key, value
///     delete       number of keys, each key
///     add          key, the number added: 8 bytes little endian, two's complement
///     append       key, value
///     set many     number of pairs, each key and value
///     transaction  number of steps; each step which command, in one byte, and what it has above,
///                  or 128 + QueryKind, number of keys, each key
///
/// Version 2 is used only for commands that version 1 cannot express: the first one starts the
/// time of the log, which a wrong clock can move ahead for good (store.hpp). In version 2 these
/// differ, and the others are new:
///
///     set           flags (bits 0, 1, 3 when; bit 2 reply_old_value; bits 4-5 the kind of expiry;
///                   bit 6 reply_count), key, value, expiry, compare
///     delete        flags (bits 0, 1, 3 when; bit 2 reply_old_value), number of keys, each key,
///                   compare
///     set many      flags (bit 0 only_if_all_missing), number of pairs, each key and value
///     transaction   number of watched keys; each key and version, 8 bytes; then as above
///     query         from QueryKind::range on it goes on with the two numbers, 8 bytes each, and 0,
///                   or 1 and the pattern
///     expire        nothing
///     set deadline  flags (bits 0-3 missing, present, later, earlier; bits 4-5 the kind of expiry;
///                   bit 6 reply_value), key, expiry
///     add decimal   key, the number added as text
///     set range     key, offset, value
///     rename, copy  flags (bit 0 replace), from, to
///     flush         nothing
///     restore       flags (bit 0 replace; bits 4-5 the kind of expiry), key, value, expiry
///
/// `compare` is there only if `when` is equal or unequal. An expiry of the kinds `after` and `at`
/// is its milliseconds in 8 bytes, others are empty. Keys and values follow their lengths; lengths,
/// counts and the offset are LEB128. Asserts the limits of limits.hpp except kCommandBytesMax; the
/// parser of requests checks them.
SharedBytes encode_command(const Command& command);

/// Errors: unsupported_protocol, a newer version wrote it; corrupt.
Result<Command> decode_command(ByteView bytes);

}  // namespace proa::kv
