#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace proa::kv {

struct Call;

/// The words of a request; the first is the name of its command.
using Args = std::span<const std::string_view>;

using Flags = std::uint32_t;
// As COMMAND INFO has them.
inline constexpr Flags kWrite = 1U << 0;     ///< its batch is an entry of the log
inline constexpr Flags kReadOnly = 1U << 1;  ///< reads keys
inline constexpr Flags kDenyOom = 1U << 2;   ///< adds data, so the memory limit refuses it
inline constexpr Flags kFast = 1U << 3;      ///< its time depends only on its arguments
inline constexpr Flags kBlocking = 1U << 4;  ///< may call Call::wait
inline constexpr Flags kAdmin = 1U << 5;
inline constexpr Flags kPubSub = 1U << 6;
inline constexpr Flags kNoScript = 1U << 7;
inline constexpr Flags kLoading = 1U << 8;
inline constexpr Flags kStale = 1U << 9;
inline constexpr Flags kNoAuth = 1U << 10;
inline constexpr Flags kNoMulti = 1U << 11;
inline constexpr Flags kAllowBusy = 1U << 12;
inline constexpr Flags kSkipSlowLog = 1U << 13;
inline constexpr Flags kSkipMonitor = 1U << 14;
// Proa's own.
inline constexpr Flags kLogged = 1U << 24;     ///< an entry, although it changes no key
inline constexpr Flags kInternal = 1U << 25;   ///< only servers send it
inline constexpr Flags kCopies = 1U << 26;     ///< may add as much memory as its keys have
inline constexpr Flags kDangerous = 1U << 27;  ///< in that category of access, without kAdmin
/// Runs Lua and has Call::host. It never runs in `apply`: the log gets its reply and its writes.
inline constexpr Flags kScript = 1U << 28;

/// In Redis's documentation. It also gives the category of access.
enum class Group : std::uint8_t {
  generic,
  string,
  list,
  set,
  sorted_set,
  hash,
  stream,
  bitmap,
  hyperloglog,
  geo,
  pubsub,
  transactions,
  connection,
  server,
  scripting,
  cluster,
  sentinel
};

/// Which arguments are keys: a range, and then those that the other members name.
struct KeyPlaces {
  int first = 0;  ///< 0: the range is empty
  int last = 0;   ///< -1: the last argument
  int step = 0;
  int count_at = 0;  ///< this argument tells how many keys follow it
  int count_step = 1;
  /// Adds the positions of keys that follow words such as STORE. Must accept all arguments.
  void (*find)(Args args, std::vector<std::size_t>& positions) = nullptr;
};
inline constexpr KeyPlaces kOneKey{1, 1, 1};
inline constexpr KeyPlaces kTwoKeys{1, 2, 1};
inline constexpr KeyPlaces kAllKeys{1, -1, 1};

/// A row of the table of commands. Routing, COMMAND, the memory limit, prefetching, the manual and
/// the random commands of tests all come from it.
struct Command {
  std::string_view name = {};  ///< lower case; a subcommand as `xgroup|create`
  int arity = 0;               ///< number of arguments, the name included; -n: at least n
  Flags flags = 0;
  KeyPlaces keys = {};
  std::string_view access = {};  ///< to each of Redis's key specs, such as `RO access; OW update`
  Group group = Group::generic;
  std::string_view since = {};  ///< version of Redis
  /// The arguments after the name, with the names and types of Redis's documentation:
  ///
  ///     name            a string
  ///     name:type       key, integer, double, pattern or unix-time
  ///     name=TOKEN      a word; after a type, a word and a value
  ///     name{a b}       one of them
  ///     name(a b)       all of them
  ///
  /// Before a bracket and elsewhere at the end, ? stands for optional and * for several.
  std::string_view syntax = {};
  std::string_view summary = {};
  std::string_view tips = {};  ///< for clients of a cluster
  /// The length to which it may extend the string of its first key. Without keys: the memory that
  /// it adds beyond its arguments. Must accept all arguments.
  std::uint64_t (*extends_to)(Args args) = nullptr;
  void (*run)(Call& call) = nullptr;  ///< nullptr: it only has subcommands, or the server runs it

  bool has(Flags any) const { return (flags & any) != 0; }
  bool is_entry() const { return has(kWrite | kLogged); }
  bool takes(std::size_t arguments) const {
    const auto given = static_cast<std::int64_t>(arguments);
    return arity >= 0 ? given == arity : given >= -arity;
  }
  /// Replaces `positions`. A wrong count of keys gives none of those.
  void find_keys(Args args, std::vector<std::size_t>& positions) const;
};

}  // namespace proa::kv
