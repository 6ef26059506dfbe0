#include "kv/memory_need.hpp"

#include <algorithm>

#include "kv/limits.hpp"
#include "kv/store.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kKeyWithDeadlineBytes = 200;  ///< beside its name and value
constexpr std::size_t kSumBytesMax = 5120;          ///< `1e4932` is stored with all its digits

struct NeedCounter {
  const Store& store;
  std::size_t open_value_bytes;
  MemoryNeed need = {};

  void operator()(const SetCommand& set) { stores(set.key, set.value.size()); }
  void operator()(const AppendCommand& append) { stores(append.key, append.value.size()); }
  void operator()(const RestoreCommand& restore) { stores(restore.key, restore.value.size()); }
  void operator()(const AddCommand& add) { stores(add.key, 0); }
  void operator()(const AddDecimalCommand& add) { stores(add.key, kSumBytesMax); }
  void operator()(const CopyCommand& copy) { stores(copy.to, bytes_max_of(copy.from)); }
  void operator()(const SetManyCommand& set) {
    for (const auto& [key, value] : set.pairs)
      stores(key, value.size());
  }
  void operator()(const SetRangeCommand& range) {
    const bool fails = range.offset > kValueBytesMax - range.value.size();
    const std::size_t end = fails ? 0 : range.offset + range.value.size();
    stores(range.key, end - std::min(end, store.try_value_bytes(range.key).value_or(0)));
    need.value_bytes = std::max(need.value_bytes, end);
  }
  /// The value counts, because a SETRANGE that still sees it under the old name counts nothing.
  void operator()(const RenameCommand& rename) {
    count(rename.to, bytes_max_of(rename.from));
    need.does_other = true;
  }
  void operator()(const TransactionCommand& transaction) {
    for (const Step& step : transaction.steps)
      std::visit(*this, step);
  }
  void operator()(const DeleteCommand&) { need.does_other = true; }
  void operator()(const FlushCommand&) { need.does_other = true; }
  void operator()(const ExpireCommand&) { need.does_other = true; }
  void operator()(const SetDeadlineCommand&) { need.does_other = true; }
  void operator()(const QueryStep&) { need.does_other = true; }

  void stores(ByteView key, std::size_t value_bytes) {
    count(key, value_bytes);
    need.stores = true;
  }
  void count(ByteView key, std::size_t value_bytes) {
    need.bytes += kKeyWithDeadlineBytes + key.size() + value_bytes;
    need.value_bytes = std::max(need.value_bytes, value_bytes);
  }
  /// When the command runs.
  std::size_t bytes_max_of(ByteView key) const {
    const std::size_t any = std::min<std::uint64_t>(store.bytes(), kValueBytesMax);
    return std::max({store.try_value_bytes(key).value_or(any), open_value_bytes, need.value_bytes});
  }
};

}  // namespace

MemoryNeed memory_need(const Command& command, const Store& store, std::size_t open_value_bytes) {
  NeedCounter counter{.store = store, .open_value_bytes = open_value_bytes};
  std::visit(counter, command);
  return counter.need;
}

}  // namespace proa::kv
