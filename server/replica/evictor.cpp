#include "server/replica/evictor.hpp"

#include <chrono>

namespace proa::server {

namespace {
constexpr Duration kPauseAfterFailedEviction = std::chrono::milliseconds{50};
}  // namespace

void Evictor::check() {
  if (is_evicting_ || !view_->leads() || memory_->bytes_to_evict() == 0) return;
  is_evicting_ = true;
  auto choose = [store = view_->store, now = view_->raft->now(), limit = memory_->limit()] {
    return kv::choose_eviction(*store, limit, now);
  };
  view_->raft->read(ReadLevel::stale, std::move(choose))
      .then([weak = weak_from_this()](Result<kv::Eviction> eviction) {
        if (const auto self = weak.lock()) self->append(std::move(eviction));
      });
}

void Evictor::append(Result<kv::Eviction> eviction) {
  if (!eviction || eviction->keys == 0 || !view_->leads())
    return end(eviction && memory_->bytes_to_evict() == 0);
  writes_->write_own(std::move(eviction->batch), eviction->keys,
                     [weak = weak_from_this()](const Result<kv::Replies>& applied) {
                       if (const auto self = weak.lock()) self->end(applied.has_value());
                     });
}

void Evictor::end(bool has_worked) {
  auto go_on = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->is_evicting_ = false;
    self->check();
  };
  if (has_worked) return go_on();
  view_->runtime->start_timer(view_->runtime->now() + kPauseAfterFailedEviction, std::move(go_on));
}

}  // namespace proa::server
