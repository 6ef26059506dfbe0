#include "proa/store/format/directory.hpp"

#include <algorithm>
#include <vector>

namespace proa::store {

std::string join(const std::string& directory, const std::string& name) {
  if (directory.empty() || directory.back() == '/') return directory + name;
  return directory + "/" + name;
}

std::string parent_of(const std::string& path) {
  const std::size_t end = path.find_last_not_of('/');
  if (end == std::string::npos) return path.empty() ? "." : "/";
  const std::size_t slash = path.rfind('/', end);
  if (slash == std::string::npos) return ".";
  const std::size_t last = path.find_last_not_of('/', slash);
  return last == std::string::npos ? "/" : path.substr(0, last + 1);
}

Result<void> make_durable_directory(FileSystem& files, const std::string& path) {
  // Each directory is synced before the next one is created in it, so after a crash only the name
  // of the deepest existing directory may not be durable.
  std::vector<std::string> missing;
  std::string at = path;
  while (at != "." && at != "/") {
    PROA_TRY(const bool there, files.exists(at));
    if (there) break;
    missing.push_back(at);
    at = parent_of(at);
  }
  if (at != "." && at != "/") PROA_TRY(files.sync_directory(parent_of(at)));
  for (auto next = missing.rbegin(); next != missing.rend(); ++next) {
    PROA_TRY(files.create_directories(*next));
    PROA_TRY(files.sync_directory(parent_of(*next)));
  }
  return {};
}

Result<void> read_padded(const File& file, std::uint64_t offset, std::span<std::byte> buffer) {
  PROA_TRY(const std::size_t count, file.read_at(offset, buffer));
  std::fill(buffer.begin() + static_cast<std::ptrdiff_t>(count), buffer.end(), std::byte{});
  return {};
}

void drop_read_pages(const File& file, std::uint64_t begin, std::uint64_t end) {
  constexpr std::uint64_t kStepBytes = std::uint64_t{2} << 20;  // a huge page
  begin -= begin % kStepBytes;
  end -= end % kStepBytes;
  if (begin < end) file.drop_from_cache(begin, end - begin);
}

Result<void> remove_large_file(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::write);  // after an error it is freed at once
  PROA_TRY(files.remove(path));
  if (file) (*file)->free_if_removed();
  return {};
}

}  // namespace proa::store
