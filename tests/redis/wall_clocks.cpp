#include "tests/redis/wall_clocks.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::redis {
namespace {

/// The store counts whole milliseconds.
constexpr Duration kRounding = std::chrono::milliseconds{1};

}  // namespace

WallClocks::WallClocks(std::vector<Duration> ahead) : ahead_(std::move(ahead)) {
  PROA_ASSERT(!ahead_.empty());
  begin_period({});
}

Duration WallClocks::set(std::size_t server, Duration ahead, Instant at) {
  const Duration step = ahead - std::exchange(ahead_[server], ahead);
  periods_.back().end = at;
  begin_period(at);
  return step;
}

void WallClocks::begin_period(Instant at) {
  const auto [slowest, fastest] = std::ranges::minmax(ahead_);
  Period period{.begin = at, .slowest = slowest, .fastest = fastest};
  if (!periods_.empty()) {  // the cluster may go on from where its clocks were before a step
    period.slowest = std::min(slowest, periods_.back().slowest);
    period.fastest = std::max(fastest, periods_.back().fastest);
  }
  periods_.push_back(period);
}

// The time of the log is the highest time that any leader gave to an entry. So a write has at least
// the time of the slowest clock while it was under way, and at most the highest time that any
// clock has shown until its answer.
KeyEnd WallClocks::end_of_key(const testing::Operation& request, Duration lifetime) const {
  KeyEnd end{.earliest = Instant::never()};
  const Duration first = lowest_during(request) + lifetime - kRounding;
  for (const Period& period : periods_) {
    const Instant reached = std::max(period.begin, Instant{first - period.fastest});
    if (reached <= period.end) end.earliest = std::min(end.earliest, reached);
  }
  if (!request.answered) return end;
  const Duration last = highest_until(*request.answered) + lifetime;
  for (const Period& period : std::views::reverse(periods_)) {
    const Instant passed{last - period.slowest};
    if (passed < period.begin) continue;
    end.latest = std::min(passed, period.end);
    break;
  }
  return end;
}

Duration WallClocks::lowest_during(const testing::Operation& request) const {
  const Instant until = request.answered.value_or(Instant::never());
  Duration lowest = Duration::max();
  for (const Period& period : periods_) {
    if (period.end < request.called || until < period.begin) continue;
    lowest = std::min(lowest, std::max(request.called, period.begin).since_start + period.slowest);
  }
  return lowest;
}

Duration WallClocks::highest_until(Instant until) const {
  Duration highest = Duration::min();
  for (const Period& period : periods_) {
    if (until < period.begin) break;
    highest = std::max(highest, std::min(until, period.end).since_start + period.fastest);
  }
  return highest;
}

}  // namespace proa::redis
