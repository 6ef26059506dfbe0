#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/batch.hpp"
#include "kv/unix_time.hpp"
#include "server/redis/request_parser.hpp"

namespace proa::cli {

struct StreamPiece {
  std::uint64_t offset = 0;    ///< of replication, after it
  std::uint64_t database = 0;  ///< that is selected there
  SharedBytes writes = {};     ///< a batch
  std::uint64_t memory_bytes = 0;
  std::vector<std::string> function = {};  ///< a subcommand of FUNCTION, instead of `writes`
};

/// Turns the stream of replication into pieces. A transaction lies in one piece, unless it has more
/// than 32 MiB or a subcommand of FUNCTION.
class StreamPieces {
 public:
  StreamPieces(std::uint64_t offset, std::uint64_t database)
      : parsed_{.offset = offset, .database = database} {}

  /// Makes pieces of all complete commands and transactions.
  void add(std::string_view bytes, kv::UnixTime now);
  std::optional<StreamPiece> next();
  /// Not empty: the source has sent something that Proa cannot do. It follows the last piece.
  const std::string& problem() const { return problem_; }

 private:
  /// A command of the stream, and the place after it.
  struct Held {
    std::uint64_t offset = 0;
    std::uint64_t database = 0;
    const kv::Command* command = nullptr;  ///< nullptr: it changes no data
    std::vector<std::string> words = {};
  };

  void take(const resp::Request& request, kv::UnixTime now);
  bool take_control(kv::Args args);
  void hold(kv::Args args, kv::UnixTime now);
  void release();
  void add_write(const Held& held);
  void end_piece();

  resp::RequestParser parser_{};
  std::string unread_ = {};
  Held parsed_;  ///< only its place
  bool is_in_transaction_ = false;
  std::vector<Held> held_ = {};
  std::uint64_t held_bytes_ = 0;
  std::optional<StreamPiece> open_ = {};
  kv::BatchWriter writes_{};          ///< of `open_`
  std::uint64_t longest_string_ = 0;  ///< that they may make from short arguments
  std::deque<StreamPiece> ready_ = {};
  std::string problem_ = {};
};

}  // namespace proa::cli
