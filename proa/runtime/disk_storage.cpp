#include "proa/runtime/disk_storage.hpp"

#include <memory>
#include <span>
#include <utility>

#include "proa/runtime/os/clock.hpp"
#include "proa/runtime/posix_file_system.hpp"
#include "proa/store/peers_json.hpp"

namespace proa {
namespace {

std::int64_t unix_milliseconds_now() {
  const WallTime now = detail::wall_time();
  return now.unix_seconds * 1000 + now.nanoseconds / 1'000'000;
}

}  // namespace

StorageOptions disk_storage_options() {
  StorageOptions options;
  options.log.seed = detail::system_seed();
  options.snapshots.unix_milliseconds = [] { return unix_milliseconds_now(); };
  return options;
}

Result<Configuration> read_peers_json(const std::string& path) {
  constexpr std::uint64_t kBytesMax = std::uint64_t{1} << 20;
  PosixFileSystem files;
  PROA_TRY(const auto file, files.open(path, OpenMode::read));
  PROA_TRY(const std::uint64_t size, file->size());
  if (size == 0) {
    return refused(Errc::invalid_config,
                   path + " is empty or no regular file; write the list of servers to a file");
  }
  if (size > kBytesMax) {
    return refused(Errc::invalid_config, path + " has " + std::to_string(size) +
                                             " bytes, a list of servers at most " +
                                             std::to_string(kBytesMax));
  }
  std::string text(size, '\0');
  PROA_TRY(const std::size_t read, file->read_at(0, std::as_writable_bytes(std::span{text})));
  text.resize(read);
  return parse_peers_json(text);
}

Result<Storage> open_storage(const std::string& directory) {
  return open_storage(std::make_shared<PosixFileSystem>(), directory, disk_storage_options());
}

}  // namespace proa
