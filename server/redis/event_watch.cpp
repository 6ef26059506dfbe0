#include "server/redis/event_watch.hpp"

#include "kv/batch.hpp"
#include "server/redis/server_context.hpp"

namespace proa::server {
namespace {

constexpr Duration kEventCheckPause = std::chrono::seconds{1};

}  // namespace

void EventWatch::want_events(bool is_wanted) {
  if (std::exchange(is_wanted_, is_wanted) == is_wanted) return;
  server_.events.want(*server_.replica, interest_, is_wanted);
  silent_checks_ = 0;
  if (!has_timer_) check();
}

void EventWatch::catch_up(ReplyDone done) {
  auto on_read = [weak = weak_from_this(),
                  done = std::move(done)](Result<kv::Replies> read) mutable {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (read) {
      self->has_caught_up_ = true;
      self->silent_checks_ = 0;
    }
    done(std::move(read));
  };
  server_.replica->read({.batch = kv::BatchWriter{}.take(),
                         .done = std::move(on_read),
                         .commands = 0,
                         .is_fast = true,
                         .from = Read::From::own_store});
}

void EventWatch::check() {
  has_timer_ = is_wanted_;
  if (!is_wanted_) return;
  server_.runtime->start_timer(server_.runtime->now() + kEventCheckPause,
                               [weak = weak_from_this()] {
                                 if (const auto self = weak.lock()) self->check();
                               });
  if (!std::exchange(is_reading_, true))
    catch_up([this](const Result<kv::Replies>&) { is_reading_ = false; });
  if (++silent_checks_ <= kSilenceMax / kEventCheckPause) return;
  silent_checks_ = 0;
  on_silence_();
}

}  // namespace proa::server
