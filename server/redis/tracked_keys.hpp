#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace proa::server {

/// Which clients have read which keys. As in Redis, the database does not matter.
class TrackedKeys {
 public:
  /// A key counts with its name and kBytesPerKey, and with 8 bytes for each reader.
  static constexpr std::size_t kBytesPerKey = 160;
  static constexpr std::size_t kBytesMax = std::size_t{128} << 20;

  void add(std::string_view key, std::uint64_t reader);
  std::vector<std::uint64_t> take(std::string_view key);  ///< its readers

  bool is_overfull() const { return bytes_ + readers_ * sizeof(std::uint64_t) > kBytesMax; }
  const std::string& oldest() const { return by_age_.front().name; }  ///< by its last read
  std::size_t keys() const { return by_name_.size(); }
  std::size_t readers() const { return readers_; }

 private:
  struct Key {
    std::string name = {};
    std::vector<std::uint64_t> readers = {};  ///< sorted
  };

  std::list<Key> by_age_ = {};
  std::map<std::string_view, std::list<Key>::iterator> by_name_ = {};
  std::size_t bytes_ = 0;
  std::size_t readers_ = 0;
};

}  // namespace proa::server
