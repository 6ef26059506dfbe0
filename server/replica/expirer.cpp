#include "server/replica/expirer.hpp"

#include <algorithm>
#include <chrono>

#include "kv/batch.hpp"
#include "kv/unix_time.hpp"

namespace proa::server {

namespace {
constexpr Duration kExpiryPause = std::chrono::milliseconds{100};
constexpr std::size_t kExpiryEntriesMax = 256;  ///< appended at once
/// An entry that removes so many keys is nearly full.
constexpr std::uint64_t kKeysOfBusyEntry = 200;
}  // namespace

void Expirer::follow() {
  entries_ = 1;
  if (view_->leads()) check_later();
}

void Expirer::check_later() {
  if (std::exchange(is_scheduled_, true)) return;
  view_->runtime->start_timer(view_->runtime->now() + kExpiryPause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->is_scheduled_ = false;
    const RaftView& view = *self->view_;
    if (!view.leads()) return;
    // Data of an earlier release, or a backup, may have a later time than the entries.
    view.raft->raise_time(kv::wall_time(view.store->figures().log_time));
    if (self->open_entries_ == 0) self->is_due() ? self->append() : self->halve_entries();
    self->check_later();
  });
}

bool Expirer::is_due() const {
  const kv::Store::Figures figures = view_->store->figures();
  const kv::UnixTime now = std::max(kv::unix_time(view_->raft->now()), figures.log_time);
  return figures.next_deadline && kv::unix_time(*figures.next_deadline) <= now;
}

void Expirer::append() {
  const kv::Store::Figures figures = view_->store->figures();
  expiring_before_ = figures.all.expiring_keys;
  expired_before_ = figures.expired_keys;
  const SharedBytes batch = kv::BatchWriter{}.take();
  for (; open_entries_ < entries_; ++open_entries_) {
    writes_->write_own(batch, 0, [weak = weak_from_this()](const Result<kv::Replies>& applied) {
      const auto self = weak.lock();
      if (self != nullptr && --self->open_entries_ == 0) self->on_appended(applied.has_value());
    });
  }
}

/// Commands wait while keys are removed. So the number of entries grows only while clients add more
/// keys than the entries remove, and not because many keys expire at once.
void Expirer::on_appended(bool is_applied) {
  const kv::Store::Figures figures = view_->store->figures();
  if (figures.expired_keys < expired_before_ + entries_ * kKeysOfBusyEntry) {
    halve_entries();
  } else if (expiring_before_ < figures.all.expiring_keys) {
    entries_ = std::min(2 * entries_, kExpiryEntriesMax);
  }
  // After an error the next check appends another one, if this server still leads.
  if (is_applied && view_->leads() && is_due()) append();
}

void Expirer::halve_entries() { entries_ = std::max<std::size_t>(entries_ / 2, 1); }

}  // namespace proa::server
