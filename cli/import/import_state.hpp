#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/terminal/exit.hpp"
#include "kv/imports/pieces.hpp"
#include "proa/base/result.hpp"

namespace proa::cli {

/// The text that the cluster stores with each piece, see kv/imports/pieces.hpp.
struct ImportProgress {
  enum class Phase : std::uint8_t { none, loading, following, finished, aborted };

  Phase phase = Phase::none;
  std::uint64_t run = 0;  ///< a random number of the process that sends the pieces
  bool is_of_server = false;
  std::string source = {};     ///< a path, or a URL without its password
  std::string identity = {};   ///< the length and checksum of a file, or the id of replication
  std::uint64_t offset = 0;    ///< in the file while it is loaded, then that of replication
  std::uint64_t parts = 0;     ///< that are stored of the large value after `offset`
  std::uint64_t database = 0;  ///< that the stream of replication has selected
  std::uint64_t keys = 0;      ///< that are loaded
  std::string problem = {};    ///< why the import cannot go on after `offset`
  friend bool operator==(const ImportProgress&, const ImportProgress&) = default;
};

std::string encode(const ImportProgress& progress);  ///< Phase::none is the empty text
Result<ImportProgress> decode_progress(std::string_view text);
std::string_view name_of(ImportProgress::Phase phase);

/// What a cluster answers to each piece.
struct ImportState {
  ImportProgress progress = {};
  std::string id = {};       ///< empty: no import is under way
  std::string problem = {};  ///< not empty: the import cannot go on
  std::string error = {};    ///< of this piece
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;      ///< of the data
  std::uint64_t bytes_max = 0;  ///< 0: there is no limit

  bool is_under_way() const { return !id.empty(); }
};

/// Fails unless a new import may begin in this state.
Result<void> check_may_begin(const ImportState& state, kv::imports::PresentKeys present);
/// Fails unless the cluster has room for `bytes`, beside `kept_bytes` of its data.
Result<void> check_room(const ImportState& state, std::uint64_t bytes, std::uint64_t kept_bytes);

/// An error that a repetition does not cure. After its last semicolon comes the advice.
Failure import_refusal(std::string detail);
bool is_import_refusal(const Error& error);
/// For an import whose ImportState::problem is set.
Failure cannot_go_on(const ImportProgress& progress, const std::string& problem);
Exit report_import_error(const Error& error);

std::string mebibytes(std::uint64_t bytes);  ///< `12.5 MiB`

}  // namespace proa::cli
