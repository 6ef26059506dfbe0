#pragma once

#include <string>

#include "proa/base/result.hpp"
#include "proa/port/file_system.hpp"

namespace proa::store {

std::string join(const std::string& directory, const std::string& name);
std::string parent_of(const std::string& path);  ///< `.` for a bare name

/// Creates the directory and missing parents, and syncs their names. The name of an existing one is
/// synced too: an earlier process may have crashed before it did so.
Result<void> make_durable_directory(FileSystem& files, const std::string& path);

/// Fills the whole buffer; beyond the end of the file with zeros.
Result<void> read_padded(const File& file, std::uint64_t offset, std::span<std::byte> buffer);

/// Removes a file without a long pause of the disk. Until its directory is synced, a crash may
/// bring back a part of it.
Result<void> remove_large_file(FileSystem& files, const std::string& path);

/// For a file that is read once and in order, after the read from `begin` to `end`. The next reads
/// then use the same memory: on a virtual machine, fresh pages can cost more than the disk.
void drop_read_pages(const File& file, std::uint64_t begin, std::uint64_t end);

}  // namespace proa::store
