#include "proa/store/wal/wal_set_aside.hpp"

#include "proa/model/damage_advice.hpp"
#include "proa/store/format/directory.hpp"
#include "proa/store/wal/wal_format.hpp"

namespace proa::store {
namespace {

constexpr const char* kAsideSuffix = ".damaged";
constexpr const char* kUnderWay = "setting-aside";

Result<void> remove_with_suffix(FileSystem& files, const std::string& directory,
                                const char* suffix) {
  PROA_TRY(const auto entries, files.list(directory));
  for (const DirectoryEntry& entry : entries) {
    if (!entry.is_directory && entry.name.ends_with(suffix))
      PROA_TRY(files.remove(join(directory, entry.name)));
  }
  return files.sync_directory(directory);
}

}  // namespace

Result<void> set_segments_aside(FileSystem& files, const std::string& directory) {
  const std::string under_way = join(directory, kUnderWay);
  PROA_TRY(const bool has_begun, files.exists(under_way));
  if (!has_begun) {
    PROA_TRY(remove_with_suffix(files, directory, ".wal.damaged"));
    PROA_TRY(files.open(under_way, OpenMode::create));
  }
  // The new log counts its segments from 1 again, so no old batch may remain in its files.
  PROA_TRY(remove_with_suffix(files, directory, ".spare"));
  PROA_TRY(const auto entries, files.list(directory));
  for (const DirectoryEntry& entry : entries) {
    if (entry.is_directory || !parse_segment_name(entry.name)) continue;
    const std::string path = join(directory, entry.name);
    PROA_TRY(files.rename(path, path + kAsideSuffix));
  }
  PROA_TRY(files.sync_directory(directory));
  PROA_TRY(files.remove(under_way));
  return files.sync_directory(directory);
}

Result<void> check_none_half_aside(FileSystem& files, const std::string& directory) {
  PROA_TRY(const bool has_begun, files.exists(join(directory, kUnderWay)));
  if (!has_begun) return {};
  return fail(
      Errc::corrupt,
      directory + ": a start was interrupted while it set this damaged log aside" + kDamageAdvice);
}

}  // namespace proa::store
