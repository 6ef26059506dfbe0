#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "proa/port/file_system.hpp"

namespace proa::fuzz {

/// A copy of a data directory whose headers, entries and footers can be changed. The offsets are
/// those of docs/internals/storage.md. Threads: one.
class StoredFiles {
 public:
  /// The directory must be intact.
  StoredFiles(FileSystem& files, const std::string& directory);

  /// The bytes that a start decodes. Of a meta.json these are its numbers, 8 bytes each.
  std::vector<std::span<std::byte>> parts();
  /// Writes the files with correct checksums, which a fuzzer would not find.
  void write_to(FileSystem& files) &&;

 private:
  using Bytes = std::vector<std::byte>;
  struct Place {
    std::size_t offset = 0;
    std::size_t bytes = 0;
  };
  struct Segment {
    Bytes bytes = {};
    std::vector<Place> batches = {};
    Place footer = {};  ///< empty if there is none
  };

  void read_folder(FileSystem& files, const std::string& folder);
  void add_segment(Bytes bytes);
  static void seal(Segment& segment, std::uint32_t& chain);

  std::string directory_;
  std::map<std::string, Bytes> files_;    ///< by path; without the segments
  std::map<std::string, Bytes> numbers_;  ///< by the path of a meta.json
  std::vector<Segment> segments_;
};

}  // namespace proa::fuzz
