#include "server/replica/read_index_batcher.hpp"

#include <algorithm>
#include <utility>

namespace proa::server {

ReadIndexBatcher::ReadIndexBatcher(std::shared_ptr<Runtime> runtime, Source source)
    : runtime_(std::move(runtime)), source_(std::move(source)) {}

void ReadIndexBatcher::request(Done done) {
  waiting_.push_back(std::move(done));
  ask_when_due();
}

void ReadIndexBatcher::ask_when_due() {
  if (waiting_.size() < wanted_) return;
  if (open_ == 0) return ask_source_later();
  const Duration trip = round_trip_.shortest();
  if (detail::is_distant(trip) && open_ <= kRoundsPerTrip)
    ask_source_at(asked_at_ + detail::gap_between(kRoundsPerTrip, trip));
}

// Posted, so that all reads whose bytes have already arrived share one index.
void ReadIndexBatcher::ask_source_later() {
  if (std::exchange(is_scheduled_, true)) return;
  runtime_->loop().post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->is_scheduled_ = false;
    self->open_ == 0 ? self->ask_source() : self->ask_when_due();
  });
}

void ReadIndexBatcher::ask_source_at(Instant due) {
  if (timer_ != TimerId{}) return;
  timer_ = runtime_->start_timer(due, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->timer_ = {};
    self->ask_source();
  });
}

void ReadIndexBatcher::ask_source() {
  stop_waiting();
  if (waiting_.empty()) return;
  ++open_;
  asked_at_ = runtime_->now();
  source_([self = shared_from_this(), batch = std::exchange(waiting_, {}),
           sent = asked_at_](Result<LogIndex> index) mutable {
    if (index) self->round_trip_.add(sent, self->runtime_->now());
    self->complete(std::move(batch), index);
  });
}

void ReadIndexBatcher::complete(std::vector<Done> batch, const Result<LogIndex>& index) {
  PROA_ASSERT(open_ > 0);
  if (--open_ == 0) begin_pause(batch.size());
  ask_when_due();
  for (Done& done : batch)
    done(index);
}

void ReadIndexBatcher::begin_pause(std::size_t answered) {
  stop_waiting();
  wanted_ = std::max<std::size_t>((answered + waiting_.size()) / 2, 1);
  if (wanted_ > 1 && waiting_.size() < wanted_) ask_source_at(runtime_->now() + kPauseMax);
}

void ReadIndexBatcher::stop_waiting() {
  runtime_->cancel_timer(std::exchange(timer_, {}));
  wanted_ = 1;
}

}  // namespace proa::server
