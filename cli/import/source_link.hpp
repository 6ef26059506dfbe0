#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "cli/import/import_display.hpp"
#include "cli/import/import_file.hpp"
#include "cli/import/source_address.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::cli {

/// A place in the stream of replication.
struct SourcePosition {
  std::string id = {};
  std::uint64_t offset = 0;  ///< so many bytes come before it
};

/// The reply to PSYNC.
struct SyncStart {
  SourcePosition position = {};
  bool is_full = false;  ///< a snapshot comes first
};

/// The fields of INFO.
using SourceInfo = std::map<std::string, std::string, std::less<>>;

/// A connection to the source, first as a client and then as a replica. Blocking. Not usable after
/// an error. Threads: one at a time.
///
/// Errors of all functions: peer_unreachable, a new connection may help; import_refusal.
class SourceLink {
 public:
  /// Logs in. `stop` ends each wait for a reply. Further errors: those of Connection::open.
  static Result<SourceLink> open(const SourceAddress& source, std::stop_token stop = {});

  Result<resp::ClientReply> ask(const std::vector<std::string_view>& words);  ///< also an error
  Result<resp::ClientReply> demand(const std::vector<std::string_view>& words);
  Result<SourceInfo> info();

  /// Asks for the stream after `from`; with an empty id, for a snapshot.
  Result<SyncStart> sync(const SourcePosition& from);
  /// After SyncStart::is_full. Further errors: io_error.
  Result<void> receive_snapshot(ImportFile& into, ImportDisplay& display);
  /// The next bytes of the stream; empty if none have come within `wait`.
  Result<std::string> receive_stream(Duration wait);
  Result<void> acknowledge(std::uint64_t offset);

 private:
  SourceLink(std::string url, std::unique_ptr<Connection> connection, std::stop_token stop);
  Result<void> log_in(const SourceAddress& source);
  Result<bool> receive(Duration wait);
  Result<void> receive_more();
  Result<void> skip_empty_lines();
  Result<std::string> receive_line();
  Failure unexpected(std::string_view what) const;

  std::string url_;
  std::unique_ptr<Connection> connection_;
  std::stop_token stop_;
  std::string received_ = {};
  std::chrono::steady_clock::time_point heard_at_ = std::chrono::steady_clock::now();
};

/// The source no longer has the stream after the place of the import.
Failure needs_full_sync(const std::string& url);

}  // namespace proa::cli
