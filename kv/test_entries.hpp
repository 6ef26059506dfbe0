#pragma once

#include <any>
#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/commands/test_support.hpp"
#include "kv/level1/command.hpp"
#include "kv/level1/reply.hpp"
#include "kv/store.hpp"
#include "kv/test_snapshots.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"

// For tests of the store itself: entries without a TestStore.

namespace proa::kv {

class KeptResponses final : public Responses {
 public:
  explicit KeptResponses(bool is_wanted = true) : is_wanted_(is_wanted) {}
  bool wanted(std::size_t) const override { return is_wanted_; }
  void set(std::size_t, std::any response) override { all.push_back(std::move(response)); }
  std::vector<std::any> all = {};

 private:
  bool is_wanted_;
};

inline SharedBytes batch_of_lines(std::initializer_list<std::string_view> lines,
                                  std::span<const WatchedKey> watched = {}) {
  BatchWriter writer{0, watched};
  for (const std::string_view line : lines) {
    const bool joins_next = line.ends_with(" &");
    const Words words = words_of(line.substr(0, line.size() - (joins_next ? 2 : 0)));
    writer.add({.joins_next = joins_next},
               std::vector<std::string_view>{words.begin(), words.end()});
  }
  return writer.take();
}

template <class Response = Result<Replies>>
Response apply_entry(Store& store, ByteView command, std::uint64_t index = 1, UnixTime time = {}) {
  const Committed entry{.index = {index}, .appended_at = wall_time(time), .command = command};
  KeptResponses responses;
  store.apply({&entry, 1}, responses);
  return std::any_cast<Response>(responses.all.at(0));
}

inline SharedBytes old_set(std::string_view key, std::string_view text) {
  return level1::encode_command(
      {.steps = {{.kind = level1::Kind::set, .keys = {key}, .values = {text}}}});
}

/// The same in version 1, which does not start the time of the log.
inline SharedBytes oldest_set(std::string_view key, std::string_view text) {
  std::string bytes{text_of(old_set(key, text))};
  bytes.front() = 1;
  return SharedBytes::take(std::move(bytes));
}

inline Result<void> restore_from(Store& store, std::string_view snapshot) {
  StringSource source{snapshot, 1000};
  return store.restore(source);
}

/// All texts that end with their own checksum have the same checksum.
inline std::string with_common_hash(const std::string& key) {
  return key + std::string{text_of(little_endian(crc32c(view_of(key))))};
}

}  // namespace proa::kv
