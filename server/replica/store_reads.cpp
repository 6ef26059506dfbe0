#include "server/replica/store_reads.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace proa::server {
namespace {

constexpr std::size_t kReadsPerStepMax = 256;
/// A command may take long although its batch and its reply are short.
constexpr std::uint64_t kStepMicrosecondsMax = 2000;
/// By then the client has got an error, see AnswerClock, and may have sent its read again.
constexpr Duration kWaitForLaneMax = std::chrono::seconds{3};
constexpr Duration kWaitForLanePerByte = std::chrono::microseconds{1};

bool follows_events(const OpenRead& open) { return open.read.from != Read::From::any_store; }

/// Returns the work, see kStepBytesMax.
std::size_t read_from_store(kv::Store::Reader& reader, OpenRead& open) {
  if (reader.restores() != open.restores) {
    open.state = OpenRead::State::was_replaced;
    return 1;
  }
  std::size_t bytes = StoreReads::kWeightOfBatch * open.read.batch.size();
  auto replies =
      reader.answer(open.read.batch, open.now.value_or(WallTime{}), StoreReads::kReplyBytes);
  open.state = replies && !*replies ? OpenRead::State::needs_entry : OpenRead::State::answered;
  if (!replies) {
    open.replies = fail(std::move(replies).error());
  } else if (*replies) {
    bytes += (*replies)->bytes.text.size();
    open.replies = **std::move(replies);
  }
  return bytes;
}

void end_read(OpenRead& open, const StoreReads::Unanswered& unanswered) {
  if (open.state != OpenRead::State::answered) return unanswered(std::move(open));
  open.read.done(std::move(open.replies));
}

}  // namespace

struct StoreReads::Step {
  std::vector<Waiting> reads = {};
  std::size_t count_read = 0;
  std::uint64_t events_before = 0;

  /// On the lane.
  void read(kv::Store::Reader& reader) {
    std::size_t bytes = 0;
    std::uint64_t microseconds = 0;
    while (count_read < reads.size() && bytes < kStepBytesMax &&
           microseconds < kStepMicrosecondsMax) {
      OpenRead& open = reads[count_read++].open;
      bytes += read_from_store(reader, open);
      if (!open.replies) continue;
      for (const kv::Replies::One& one : open.replies->all)
        microseconds += one.microseconds;
    }
  }
};

StoreReads::StoreReads(std::shared_ptr<Runtime> runtime, std::shared_ptr<const kv::Store> store,
                       std::shared_ptr<EventRelay> events, OnLane on_lane)
    : runtime_(std::move(runtime)),
      store_(std::move(store)),
      events_(std::move(events)),
      on_lane_(std::move(on_lane)) {}

void StoreReads::answer(OpenReads reads, const Unanswered& unanswered) {
  if (!events_->is_held() && std::ranges::any_of(reads, follows_events)) events_->pass_on();
  const std::size_t bytes_before = turn_bytes_;
  store_->try_read([&](kv::Store::Reader& reader) { read_on_loop(reader, reads); });
  if (bytes_before == 0 && turn_bytes_ > 0)
    runtime_->at_turn_end([self = shared_from_this()] { self->turn_bytes_ = 0; });
  for (OpenRead& open : reads) {
    if (open.state == OpenRead::State::unread) {
      const Instant until =
          runtime_->now() + kWaitForLaneMax + raised_script_time(*store_->settings()) +
          kWaitForLanePerByte * static_cast<Duration::rep>(open.read.batch.size());
      waiting_.push_back({std::move(open), unanswered, until});
    } else {
      end_read(open, unanswered);
    }
  }
  start_step();
}

bool StoreReads::suits_loop(const Read& read) const {
  return read.is_fast && turn_bytes_ + kWeightOfBatch * read.batch.size() <= kStepBytesMax &&
         (read.from == Read::From::any_store || !events_->is_held());
}

void StoreReads::read_on_loop(kv::Store::Reader& reader, OpenReads& reads) {
  batches_.clear();
  for (std::size_t bytes = turn_bytes_; const OpenRead& open : reads) {
    if (!suits_loop(open.read)) continue;
    bytes += kWeightOfBatch * open.read.batch.size();
    if (bytes <= kStepBytesMax) batches_.push_back(open.read.batch);
  }
  if (batches_.size() > 1) reader.prefetch(batches_);
  for (OpenRead& open : reads)
    if (suits_loop(open.read)) turn_bytes_ += read_from_store(reader, open);
}

void StoreReads::refuse_overdue() {
  while (!waiting_.empty() && waiting_.front().until <= runtime_->now()) {
    ReplyDone done = std::move(waiting_.front().open.read.done);
    waiting_.pop_front();
    done(refused(Errc::deadline, "long commands keep this server busy"));
  }
}

void StoreReads::start_step() {
  refuse_overdue();
  if (is_on_lane_ || waiting_.empty()) return;
  const auto step = std::make_shared<Step>();
  for (; !waiting_.empty() && step->reads.size() < kReadsPerStepMax; waiting_.pop_front())
    step->reads.push_back(std::move(waiting_.front()));
  if (std::ranges::any_of(step->reads, follows_events, &Waiting::open)) events_->hold();
  is_on_lane_ = true;
  on_lane_(
      [store = store_, events = events_, step] {
        store->read([&](kv::Store::Reader& reader) { step->read(reader); });
        step->events_before = events->added();
      },
      [self = shared_from_this(), step](const Result<void>& ran) { self->end_step(*step, ran); });
}

void StoreReads::end_step(Step& step, const Result<void>& ran) {
  if (ran) {
    for (; step.reads.size() > step.count_read; step.reads.pop_back())
      waiting_.push_front(std::move(step.reads.back()));
    events_->pass_on(step.events_before);
  }
  // After an error the lane may still read, so all reads stay in the step and fail.
  for (Waiting& one : step.reads)
    ran ? end_read(one.open, one.unanswered) : one.open.read.done(fail(ran.error()));
  events_->release();
  is_on_lane_ = false;
  start_step();
}

}  // namespace proa::server
