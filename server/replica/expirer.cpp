#include "server/replica/expirer.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

#include "kv/level1/command.hpp"
#include "kv/limits.hpp"
#include "kv/unix_time.hpp"

namespace proa::server {

namespace {
constexpr Duration kPause = std::chrono::milliseconds{100};
constexpr std::size_t kEntriesMax = 256;  ///< appended at once
}  // namespace

void Expirer::follow(bool leads) {
  leads_ = leads;
  entries_ = 1;
  if (leads_) check_later();
}

void Expirer::check_later() {
  if (std::exchange(is_scheduled_, true)) return;
  runtime_->start_timer(runtime_->now() + kPause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->is_scheduled_ = false;
    if (!self->leads_) return;
    // Data of an earlier release, or a backup, may have a later time than the entries.
    self->raft_.raise_time(kv::wall_time(self->store_->log_time()));
    if (!self->is_appending_) self->is_due() ? self->append() : self->halve_entries();
    self->check_later();
  });
}

bool Expirer::is_due() const {
  const std::optional<WallTime> deadline = store_->next_deadline();
  const kv::UnixTime now = std::max(kv::unix_time(raft_.now()), store_->log_time());
  return deadline && kv::unix_time(*deadline) <= now;
}

void Expirer::append() {
  is_appending_ = true;
  std::vector<CommandWithExtensions> commands(entries_,
                                              {.command = kv::encode_command(kv::ExpireCommand{})});
  std::move(raft_.apply_all(std::move(commands)).back())
      .then([weak = weak_from_this(), expiring = store_->expiring_key_count(),
             expired = store_->expired_key_count()](const Result<Applied>& applied) {
        const auto self = weak.lock();
        if (self == nullptr) return;
        self->is_appending_ = false;
        self->adapt_entries(expiring, expired);
        // After an error the next check appends another one, if this server still leads.
        if (applied && self->leads_ && self->is_due()) self->append();
      });
}

void Expirer::halve_entries() { entries_ = std::max<std::size_t>(entries_ / 2, 1); }

/// Commands wait while keys are removed. So the number of entries grows only while clients add more
/// keys than the entries remove, and not because many keys expire at once.
void Expirer::adapt_entries(std::uint64_t expiring_before, std::uint64_t expired_before) {
  const bool were_full =
      expired_before + entries_ * kv::kDueKeysPerExpireMax <= store_->expired_key_count();
  if (!were_full) {
    halve_entries();
  } else if (expiring_before < store_->expiring_key_count()) {
    entries_ = std::min(2 * entries_, kEntriesMax);
  }
}

}  // namespace proa::server
