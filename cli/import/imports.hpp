#pragma once

#include <chrono>
#include <string>

#include "cli/import/file_plan.hpp"
#include "cli/import/piece_sender.hpp"
#include "cli/import/source_address.hpp"

// What `proa import` does. Errors of all functions: those of their parts.

namespace proa::cli {

struct ImportJob {
  PieceSender& sender;
  ImportDisplay& display;
  kv::imports::PresentKeys present;
  std::string spool;  ///< a directory
  Duration patience;  ///< with a source that is gone
};

/// Begins the import of a file, or continues it, and ends it.
Result<void> import_file(const ImportJob& job, const ImportFile& file, const FilePlan& plan);

/// Begins the import of a server, or continues it. Returns when another process has finished it.
Result<void> follow_server(const ImportJob& job, const SourceAddress& source);

/// Stops the writes of the source, unless `writers_are_stopped`, and ends the import when the
/// cluster has them all. The sender has looked at the cluster, and the import follows a server.
Result<void> finish_following(const ImportJob& job, const SourceAddress& source,
                              bool writers_are_stopped);

}  // namespace proa::cli
