#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "kv/definitions.hpp"
#include "kv/keys/table.hpp"
#include "kv/limits.hpp"
#include "kv/settings.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {

/// The replicated state beside the keys.
struct StoreFacts {
  std::optional<UnixTime> log_time = {};  ///< absent before the first entry of version 2 or more
  bool has_batches = false;               ///< an entry of version 3 was applied
  std::shared_ptr<const Settings> settings = std::make_shared<const Settings>();
  Definitions definitions = {};
};

/// The replicated state at one moment. Threads: as TableImage.
struct DatabasesImage : StoreFacts {
  std::vector<TableImage> tables = {};  ///< later ones were never changed
};

/// All replicated state. Threads: one at a time.
class Databases : public StoreFacts {
 public:
  Databases();

  UnixTime now() const { return log_time.value_or(UnixTime{}); }
  /// See kFollowing.
  bool is_following() const {
    return !definitions.of(Defined::importing)->empty() &&
           definitions.find(Defined::importing, kFollowing);
  }
  /// The time of a command, if a clock shows `clock`.
  UnixTime time_at(UnixTime clock) const { return is_following() ? now() : std::max(now(), clock); }
  const Table& operator[](std::size_t database) const { return tables_[database]; }
  Table& to_change(std::size_t database) {
    used_ = std::max(used_, database + 1);
    if (journal_ != nullptr) attach_journal(tables_[database]);
    return tables_[database];
  }
  /// Later ones were never changed.
  std::span<Table> used() { return std::span{tables_}.first(used_); }
  std::span<const Table> used() const { return std::span{tables_}.first(used_); }

  void tidy();  ///< see Table::tidy
  std::uint64_t bytes() const;
  DatabasesImage image() const;

 private:
  friend Journal;
  void attach_journal(Table& table);

  std::array<Table, kDatabases> tables_ = {};
  std::size_t used_ = 1;
  Journal* journal_ = nullptr;  ///< only in a draft
};

}  // namespace proa::kv
