#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "kv/store.hpp"
#include "proa/port/runtime.hpp"
#include "server/replica/event_relay.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// A read until it has its replies.
struct OpenRead {
  enum class State : std::uint8_t {
    unread,
    answered,
    needs_entry,  ///< see kv::Store::Reader::answer
    was_replaced  ///< a snapshot has replaced the state since `restores` was noted
  };

  Read read = {};
  Instant deadline = {};
  std::optional<WallTime> now = {};  ///< of the leader, at the first attempt
  std::uint64_t restores = 0;        ///< of the store, before the read index was asked for
  State state = State::unread;
  Result<kv::Replies> replies = kv::Replies{};
};
using OpenReads = std::vector<OpenRead>;

/// Decides where and when the store is read. The loop sends the heartbeats, so it runs only fast
/// batches, up to kStepBytesMax in a turn, and never waits for the store. The others go to the fsm
/// lane in their order, one step at a time, so that entries are applied in between.
///
/// A read from the own store gets its replies after the events that it has seen the effects of, and
/// before later ones. Threads: the loop.
class StoreReads : public std::enable_shared_from_this<StoreReads> {
 public:
  /// Of batches and the text of their replies: a few milliseconds. The last read may exceed it.
  static constexpr std::size_t kStepBytesMax = std::size_t{1} << 20;
  /// Of the replies to one batch, see kv::Store::Reader::answer.
  static constexpr std::size_t kReplyBytes = std::size_t{1} << 20;
  /// A batch counts so many times its size, since each command takes longer than its bytes.
  static constexpr std::size_t kWeightOfBatch = 4;

  using Done = Fn<void(Result<void>)>;
  /// Runs a task on the fsm lane. Calls back once, never inside the call.
  using OnLane = Fn<void(Fn<void()> task, Done done)>;
  using Unanswered = std::function<void(OpenRead)>;

  StoreReads(std::shared_ptr<Runtime> runtime, std::shared_ptr<const kv::Store> store,
             std::shared_ptr<EventRelay> events, OnLane on_lane);
  /// Calls Read::done or `unanswered` for each read, maybe inside this call.
  void answer(OpenReads reads, const Unanswered& unanswered);

 private:
  struct Waiting {
    OpenRead open = {};
    Unanswered unanswered = {};
    Instant until = {};
  };
  struct Step;

  bool suits_loop(const Read& read) const;
  void read_on_loop(kv::Store::Reader& reader, OpenReads& reads);
  void refuse_overdue();
  void start_step();
  void end_step(Step& step, const Result<void>& ran);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<const kv::Store> store_;
  std::shared_ptr<EventRelay> events_;
  OnLane on_lane_;
  std::deque<Waiting> waiting_ = {};    ///< for the lane, and for a limited time
  std::vector<ByteView> batches_ = {};  ///< keeps its memory
  std::size_t turn_bytes_ = 0;
  bool is_on_lane_ = false;
};

}  // namespace proa::server
