#include "proa/runtime/open_copy.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include "proa/node/stored_configuration.hpp"

namespace proa::detail {

Result<void> doubt_copied_directory(const std::string& directory, StableStore& stable,
                                    Logger& logger) {
  struct statx facts = {};
  const std::string marker = directory + "/proa-format";  // written once
  // A program with stores of its own may have no such file.
  if (::statx(AT_FDCWD, marker.c_str(), 0, STATX_BTIME | STATX_INO, &facts) != 0) return {};
  const std::string files =
      (facts.stx_mask & STATX_BTIME) != 0
          ? std::to_string(facts.stx_btime.tv_sec) + "." + std::to_string(facts.stx_btime.tv_nsec)
          : std::to_string(facts.stx_ino);
  PROA_TRY(const bool is_copy, doubt_if_copied(stable, files));
  if (!is_copy || !logger.enabled(LogLevel::warn)) return {};
  logger.log(LogLevel::warn,
             "the data directory " + directory +
                 " is a copy, which may lack writes that this server acknowledged later. Until a "
                 "leader has brought it up to date, an election may need all voters");
  return {};
}

}  // namespace proa::detail
