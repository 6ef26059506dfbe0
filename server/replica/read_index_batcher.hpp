#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "proa/base/detail/round_trip.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Lets reads that arrive close together share one read index, and so one round of heartbeats. A
/// read gets only an index that was requested after it arrived: an older one could miss writes that
/// were acknowledged meanwhile. One index is requested at a time, unless the servers are distant.
/// After a round that answered several reads, the next one waits a short time until half of the
/// callers have sent again: each round costs every server several system calls. Threads: the loop.
class ReadIndexBatcher : public std::enable_shared_from_this<ReadIndexBatcher> {
 public:
  static constexpr Duration kPauseMax = std::chrono::microseconds{500};
  /// Between distant servers, so many indexes may be requested in a round trip.
  static constexpr std::size_t kRoundsPerTrip = 16;

  using Done = Fn<void(Result<LogIndex>)>;
  /// Obtains one read index. Calls back once, never inside the call.
  using Source = Fn<void(Done)>;

  ReadIndexBatcher(std::shared_ptr<Runtime> runtime, Source source);
  void request(Done done);

 private:
  void ask_when_due();
  void ask_source_later();
  void ask_source_at(Instant due);
  void ask_source();
  void complete(std::vector<Done> batch, const Result<LogIndex>& index);
  void begin_pause(std::size_t answered);
  void stop_waiting();

  std::shared_ptr<Runtime> runtime_;
  Source source_;
  std::vector<Done> waiting_ = {};
  std::size_t wanted_ = 1;     ///< number of waiting reads that ends the pause
  TimerId timer_ = {};         ///< ends it too, or begins a further round
  std::size_t open_ = 0;       ///< calls of source_ that it has not answered
  bool is_scheduled_ = false;  ///< ask_source() is posted to the loop
  Instant asked_at_ = {};      ///< when source_ was last called
  detail::RoundTrip round_trip_ = {};
};

}  // namespace proa::server
