#include "server/process/former_members.hpp"

#include <vector>

#include "proa/base/checksum.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;

std::string path_in(const std::string& directory) { return directory + "/former-members"; }

}  // namespace

Result<void> save_former_members(FileSystem& files, const std::string& directory,
                                 const Configuration& members, LogPosition last) {
  CallWriter fields;
  fields.u64(last.term.value).u64(last.index.value);
  for (const Server& server : members.servers)
    fields.server(server);
  const SharedBytes body = fields.take();
  const SharedBytes bytes = CallWriter{}.u32(crc32c(body.view())).bytes(body.view()).take();

  const std::string unfinished = path_in(directory) + ".tmp";
  PROA_TRY(const auto file, files.open(unfinished, OpenMode::create));
  PROA_TRY(file->truncate(0));
  PROA_TRY(file->write_at(0, bytes.view()));
  PROA_TRY(file->sync());
  PROA_TRY(files.rename(unfinished, path_in(directory)));
  return files.sync_directory(directory);
}

Result<Configuration> load_former_members(FileSystem& files, const std::string& directory,
                                          LogPosition last) {
  const std::string path = path_in(directory);
  PROA_TRY(const bool there, files.exists(path));
  if (!there) return Configuration{};
  PROA_TRY(const auto file, files.open(path, OpenMode::read));
  std::vector<std::byte> bytes(kFileBytesMax);
  PROA_TRY(const std::size_t size, file->read_at(0, bytes));
  CallReader frame{ByteView{bytes}.first(size)};
  const std::uint32_t crc = frame.u32();
  const ByteView body = frame.bytes();

  CallReader fields{body};
  const LogPosition recovered{.term = {fields.u64()}, .index = {fields.u64()}};
  Configuration members;
  while (!fields.at_end())
    members.servers.push_back(fields.server());
  if (fields.failed() || crc != crc32c(body)) {
    return refused(Errc::corrupt, path +
                                      " is damaged; make sure that no member of the cluster before "
                                      "the last recovery runs, then remove this file");
  }
  return last <= recovered ? members : Configuration{};
}

}  // namespace proa::server
