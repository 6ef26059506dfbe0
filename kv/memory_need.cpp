#include "kv/memory_need.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/limits.hpp"
#include "kv/store.hpp"

namespace proa::kv {
namespace {

constexpr std::uint64_t kBytesPerNewKey = 96;  ///< with a deadline, beside its name and value
constexpr std::uint64_t kBytesPerArgument = 32;

/// Follows the sizes of keys through one batch.
class NeedCounter {
 public:
  /// `reader`: nullptr if the store is busy.
  NeedCounter(const Batch& batch, const Store::Reader* reader, std::uint64_t stored_bytes,
              std::uint64_t open_value_bytes)
      : batch_(batch),
        reader_(reader),
        stored_bytes_(stored_bytes),
        open_value_bytes_(open_value_bytes) {}

  /// Adds to `need`, which has the arguments already.
  void count(MemoryNeed& need) {
    for (const Batch::Step& step : batch_.steps) {
      const Command& command = *step.command;
      if (command.extends_to != nullptr) extend(step, need);
      if (command.has(kCopies)) copy(step, need);
      if (command.has(kWrite) && !command.has(kDenyOom)) forget(step);
    }
  }

 private:
  using Name = std::pair<std::uint8_t, std::string_view>;

  std::vector<Name> keys_of(const Batch::Step& step) {
    step.command->find_keys(batch_.args_of(step), positions_);
    std::vector<Name> keys;
    keys.reserve(positions_.size());
    for (const std::size_t position : positions_)
      keys.emplace_back(step.context.database, batch_.args_of(step)[position]);
    return keys;
  }
  std::uint64_t stored(const Name& key) const {
    return reader_ == nullptr ? 0 : reader_->bytes_of(key.first, key.second);
  }

  void extend(const Batch::Step& step, MemoryNeed& need) {
    const std::vector<Name> keys = keys_of(step);
    const std::uint64_t end = step.command->extends_to(batch_.args_of(step));
    if (step.command->keys.first == 0) need.bytes += std::min<std::uint64_t>(end, kStringBytesMax);
    if (keys.empty() || end > kStringBytesMax) return;
    const auto [known, is_new] = lengths_.try_emplace(keys.front(), 0);
    if (is_new && !has_moved_all_) known->second = stored(keys.front());
    (reader_ == nullptr ? need.guessed_bytes : need.bytes) += end - std::min(end, known->second);
    known->second = std::max(known->second, end);
    need.value_bytes = std::max(need.value_bytes, end);
  }

  /// A source may be a value that an open command makes. A guess counts for no later command.
  void copy(const Batch::Step& step, MemoryNeed& need) {
    std::uint64_t known = 0;
    for (const Name& key : keys_of(step))
      known += stored(key);
    const std::uint64_t sure = std::max(known, need.value_bytes);
    const std::uint64_t possible = reader_ == nullptr ? stored_bytes_ : 0;
    need.bytes += sure;
    need.guessed_bytes += std::max({sure, possible, open_value_bytes_}) - sure;
    need.value_bytes = sure;
  }

  /// The value may live on under another name, so its length saves nothing any more.
  void forget(const Batch::Step& step) {
    const std::vector<Name> keys = keys_of(step);
    if (keys.empty()) {
      has_moved_all_ = true;
      lengths_.clear();
    }
    for (const Name& key : keys)
      lengths_[key] = 0;
  }

  const Batch& batch_;
  const Store::Reader* reader_;
  std::uint64_t stored_bytes_;
  std::uint64_t open_value_bytes_;
  std::map<Name, std::uint64_t> lengths_ = {};
  std::vector<std::size_t> positions_ = {};
  bool has_moved_all_ = false;
};

}  // namespace

MemoryNeed memory_need(const Batch& batch, const Store& store, std::uint64_t open_value_bytes) {
  MemoryNeed need{.has_script = !batch.user.empty()};
  for (const Batch::Step& step : batch.steps) {
    const Command& command = *step.command;
    if (!command.has(kDenyOom)) continue;
    std::uint64_t bytes = kBytesPerNewKey;
    for (const std::string_view argument : batch.args_of(step).subspan(1))
      bytes += kBytesPerArgument + argument.size();
    need.bytes += bytes;
    need.value_bytes = std::max(need.value_bytes, bytes);
    need.stores = true;
    if (command.has(kCopies) || command.extends_to != nullptr) need.depends_on_store = true;
  }
  if (!need.depends_on_store) return need;
  const std::uint64_t stored_bytes = store.bytes();
  const auto count = [&](const Store::Reader* reader) {
    NeedCounter{batch, reader, stored_bytes, open_value_bytes}.count(need);
  };
  if (!store.try_read([&](const Store::Reader& reader) { count(&reader); })) count(nullptr);
  return need;
}

}  // namespace proa::kv
