#include "server/redis/failed_logins.hpp"

#include <algorithm>
#include <utility>

#include "kv/users/passwords.hpp"

namespace proa::server {

bool FailedLogins::refuses(const Source& source, Instant now) const {
  const auto found = sources_.find(source);
  return found != sources_.end() && found->second.last_answer > now + kBacklogMax;
}

Instant FailedLogins::add(const Source& source, std::string_view password_hash, Instant now) {
  if (!sources_.contains(source) && !has_room(now)) return now + kShortBacklog;
  const Instant rested = now - kFailuresWithoutPause * kPause;
  auto& [last_answer, hashes] = sources_.try_emplace(source, rested).first->second;
  if (!kv::has_password_hash(hashes, password_hash)) {
    if (hashes.size() == kRememberedPasswords) hashes.erase(hashes.begin());
    hashes.emplace_back(password_hash);
  } else if (last_answer >= now + kShortBacklog) {
    return now + kShortBacklog;
  }
  last_answer = std::max(last_answer, rested) + kPause;
  return last_answer;
}

bool FailedLogins::has_room(Instant now) {
  if (sources_.size() < kSourcesMax) return true;
  if (cleaned_at_ && now < *cleaned_at_ + kShortBacklog) return false;
  cleaned_at_ = now;
  return std::erase_if(sources_, [now](const auto& one) {
           return one.second.last_answer + kFailuresWithoutPause * kPause <= now;
         }) > 0;
}

std::optional<std::uint64_t> FailedLogins::count_for_log(Instant now) {
  if (logged_at_ && now < *logged_at_ + kLogPause) {
    ++unlogged_;
    return std::nullopt;
  }
  logged_at_ = now;
  return std::exchange(unlogged_, 0);
}

}  // namespace proa::server
