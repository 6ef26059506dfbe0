#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"
#include "kv/imports/pieces.hpp"
#include "kv/imports/value_parts.hpp"
#include "kv/rdb/format.hpp"

namespace proa::kv {

/// A store in which the import `id` has begun. Its progress is a number, first 0.
class TestImport {
 public:
  explicit TestImport(UnixTime start = TestStore::kStart) : store(start) {
    send(imports::begin_batch({.to = "0"}, "id", imports::PresentKeys::refuse));
  }

  std::string send(const SharedBytes& batch) { return shown(store.as_entry(batch).bytes.joined()); }
  /// `batch_of` gets the next move. False: the store has not taken the piece.
  bool send_next(const auto& batch_of) {
    const std::string from = std::to_string(progress_++);
    const std::string to = std::to_string(progress_);
    return send(batch_of(imports::Move{from, to})) == "['" + to + "' 'id' '' '']";
  }
  /// Returns the number of parts; 0 after an error.
  std::size_t store_in_parts(std::string_view key, UnixTime deadline, const Value& value,
                             std::size_t part_bytes) {
    std::size_t parts = 0;
    const auto send_part = [&](const Value& part) -> Result<void> {
      const std::string records = imports::record_of(key, deadline, part);
      const imports::Keys keys{
          .records = records, .version = rdb::kRedis88, .extends = parts++ > 0};
      if (send_next([&](imports::Move move) { return keys_batch(move, keys); })) return {};
      return rdb::damaged("the store has refused a part");
    };
    return split_value(value, part_bytes, send_part) ? parts : 0;
  }

  TestStore store;

 private:
  int progress_ = 0;
};

}  // namespace proa::kv
