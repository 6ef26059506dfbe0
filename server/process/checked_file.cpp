#include "server/process/checked_file.hpp"

#include <vector>

#include "proa/base/checksum.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {

Result<void> save_checked_file(FileSystem& files, const std::string& directory,
                               const std::string& name, ByteView body) {
  const SharedBytes bytes = CallWriter{}.u32(crc32c(body)).bytes(body).take();
  const std::string path = directory + "/" + name;
  PROA_TRY(const auto file, files.open(path + ".tmp", OpenMode::create));
  PROA_TRY(file->truncate(0));
  PROA_TRY(file->write_at(0, bytes.view()));
  PROA_TRY(file->sync());
  PROA_TRY(files.rename(path + ".tmp", path));
  return files.sync_directory(directory);
}

Result<std::optional<SharedBytes>> load_checked_file(FileSystem& files,
                                                     const std::string& directory,
                                                     const std::string& name) {
  constexpr std::size_t kBytesMax = std::size_t{1} << 20;
  const std::string path = directory + "/" + name;
  PROA_TRY(const bool there, files.exists(path));
  if (!there) return std::optional<SharedBytes>{};
  PROA_TRY(const auto file, files.open(path, OpenMode::read));
  std::vector<std::byte> bytes(kBytesMax);
  PROA_TRY(const std::size_t size, file->read_at(0, bytes));
  CallReader frame{ByteView{bytes}.first(size)};
  const std::uint32_t crc = frame.u32();
  const ByteView body = frame.bytes();
  if (frame.failed() || crc != crc32c(body)) return refused(Errc::corrupt, path + " is damaged");
  return std::optional{SharedBytes::copy_of(body)};
}

}  // namespace proa::server
