#pragma once

#include <cstdint>

#include "kv/level1/command.hpp"
#include "kv/data/edited_value.hpp"
#include "kv/keys/table.hpp"
#include "kv/level1/limits.hpp"
#include "kv/level1/reply.hpp"

namespace proa::kv {

/// Runs the commands of one log entry on the table. The result depends only on the table, the
/// command, the index of the entry and the time of the log.
class CommandRunner {
 public:
  CommandRunner(Table& table, LogIndex index, UnixTime log_time)
      : table_(table), index_(index), time_(log_time) {}

  Reply run(const Command& command);

  StepReply operator()(const SetCommand& command);
  StepReply operator()(const DeleteCommand& command);
  StepReply operator()(const AddCommand& command);
  StepReply operator()(const AppendCommand& command);
  StepReply operator()(const SetManyCommand& command);
  StepReply operator()(const QueryStep& step);
  StepReply operator()(const ExpireCommand& command);
  StepReply operator()(const SetDeadlineCommand& command);
  StepReply operator()(const AddDecimalCommand& command);
  StepReply operator()(const SetRangeCommand& command);
  StepReply operator()(const RenameCommand& command);
  StepReply operator()(const CopyCommand& command);
  StepReply operator()(const FlushCommand& command);
  StepReply operator()(const RestoreCommand& command);

 private:
  Reply run_transaction(const TransactionCommand& command);
  bool is_unchanged(const WatchedKey& watched) const;
  /// Not a key that has expired.
  Table::Found find(ByteView key) const;
  void put(ByteView key, SharedBytes value, UnixTime deadline = {});
  /// UnixTime{}: none. `old` is the deadline of the key.
  UnixTime deadline_of(const Expiry& expiry, UnixTime old) const;

  Table& table_;
  LogIndex index_;
  UnixTime time_;
  std::uint64_t queries_ = 0;
  std::size_t work_left_ = kWorkMax;
  std::size_t repeated_work_left_ = kWorkMax;  ///< for patterns that are matched a second time
  std::size_t key_bytes_left_ = kFoundKeyBytesMax;
  RangeCopies range_copies_{RangeCopies::kEntryBytesMax};
};

}  // namespace proa::kv
