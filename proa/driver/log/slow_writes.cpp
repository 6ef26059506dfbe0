#include "proa/driver/log/slow_writes.hpp"

#include "proa/core/running_write.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa::driver {

void SlowWrites::note(const Write& write, const LogStore& log) {
  const Duration took = write.ended - write.begun;
  const Duration limit = core::write_limit(election_timeout_, write.bytes);
  if (took * kPartOfLimit < limit) return;
  const bool is_known = logged_ > Duration{} && write.ended - logged_at_ < kPause;
  if (is_known && took < logged_ * 2) return;
  logged_at_ = write.ended;
  logged_ = took;
  driver::log(
      *logger_, LogLevel::warn,
      log.log_name() + " needed " + to_string(std::chrono::ceil<std::chrono::milliseconds>(took)) +
          " to write and sync " + std::to_string(write.bytes) + " bytes; from " + to_string(limit) +
          " on this server cannot lead. Check the disk and what else uses it");
}

}  // namespace proa::driver
