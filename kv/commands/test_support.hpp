#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/store.hpp"

namespace proa::kv {

using Words = std::vector<std::string>;
/// Splits at spaces; "" is an empty word.
Words words_of(std::string_view line);
/// RESP in short: OK, 3, 'text', nil, 1.5d, [1 'a'], {'k' 'v'}, ~['a'], -ERR syntax error.
std::string shown(std::string_view resp);

/// Collects the results of a draft.
struct KeptDrafts : Drafts {
  void replace(std::size_t position, SharedBytes command) override {
    replaced[position] = std::move(command);
  }
  void end_before(std::size_t position) override { end = position; }

  std::map<std::size_t, SharedBytes> replaced = {};
  std::size_t end = SIZE_MAX;
};

/// A store with a log and a clock, for tests. It sends commands as a server does.
class TestStore {
 public:
  static constexpr UnixTime kStart{1'800'000'000'000};
  explicit TestStore(UnixTime start = kStart, Store::Options options = {});

  std::string operator()(std::string_view line) { return (*this)(words_of(line)); }
  std::string operator()(const Words& words) { return shown(resp(words)); }
  std::string resp(const Words& words);
  /// One batch: an entry if a command needs one, otherwise a read.
  Replies run(const std::vector<Words>& commands);
  Replies as_entry(const SharedBytes& batch);  ///< after a draft, if it needs one
  Replies as_read(const SharedBytes& batch);   ///< also of commands that write
  SharedBytes batch_of(const std::vector<Words>& commands) const;

  void pass(std::int64_t milliseconds) { now.milliseconds += milliseconds; }
  std::string take_events();  ///< since the last call, as `lpush:key del:key`
  std::uint64_t digest();
  void reload();  ///< writes a snapshot, restores it, and asserts that the digest is the same

  Store store;
  Context context = {};
  std::string user = "default";  ///< of batches with kScript
  SharedBytes last_entry = {};   ///< as the log has it
  UnixTime now;
  LogIndex index = {};

 private:
  std::string events_ = {};
};

}  // namespace proa::kv
