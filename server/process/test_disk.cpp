#include "server/process/test_disk.hpp"

#include <atomic>
#include <string>

#include "proa/runtime/posix_file_system.hpp"
#include "proa/store/buffered/buffered_file_system.hpp"

namespace proa::server {

std::shared_ptr<FileSystem> make_file_system(TestDisk kind) {
  auto disk = std::make_shared<PosixFileSystem>();
  if (kind == TestDisk::real) return disk;
  if (kind == TestDisk::buffered)
    return std::make_shared<testing::BufferedFileSystem>(std::move(disk));
  const auto syncs = std::make_shared<std::atomic<int>>(0);
  const auto fate =
      kind == TestDisk::log_never ? testing::SyncFate::forgotten : testing::SyncFate::failed;
  return std::make_shared<testing::BufferedFileSystem>(
      std::move(disk), [syncs, fate](const std::string& path) {
        // Enough for a restarted server to join its cluster again before the faults begin.
        constexpr int kGoodSyncs = 300;
        const bool is_log = path.contains("/log/");
        return is_log && ++*syncs > kGoodSyncs ? fate : testing::SyncFate::done;
      });
}

}  // namespace proa::server
