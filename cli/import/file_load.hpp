#pragma once

#include "cli/import/file_plan.hpp"
#include "cli/import/piece_sender.hpp"

namespace proa::cli {

/// Sends all of the file that follows the committed progress, and waits for its commit. Errors:
/// those of PieceSender; corrupt, the file has changed; io_error.
Result<void> load_file(const ImportFile& file, const FilePlan& plan, PieceSender& sender,
                       ImportDisplay& display);

}  // namespace proa::cli
