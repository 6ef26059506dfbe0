#include "proa/runtime/asio_runtime.hpp"

#include <boost/system/system_error.hpp>
#include <list>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/runtime/loop/loop_runtime.hpp"
#include "proa/runtime/os/clock.hpp"
#include "proa/runtime/os/system_error.hpp"

namespace proa::detail {
namespace {

constexpr std::size_t kDrainTurnsMax = 1000;
/// A turn that follows so soon does not look for input again, unless a timer is due.
constexpr Duration kCheckEvery = std::chrono::microseconds{50};

thread_local const void* loop_of_this_thread = nullptr;

/// A base class, so that it is constructed before LoopRuntime uses it.
struct OwnTakeover {
  LoopTakeover takeover;
};

/// Runs the loop on one of its own two threads; see LoopTakeover. Threads: as Runtime says.
class ThreadRuntime final : private OwnTakeover, public LoopRuntime {
 public:
  explicit ThreadRuntime(const RuntimeOptions& options) : LoopRuntime(options, &takeover) {}

  Result<void> start();
  bool on_loop() const override { return loop_of_this_thread == this; }
  bool may_block() const override {
    return loop_of_this_thread == nullptr && LoopRuntime::may_block();
  }
  void wake_loop() override { sockets().wake(); }
  std::optional<Duration> busy_time() const override { return busy_; }

  /// Called when the last reference goes. If that happens on the loop or on a lane, the loop
  /// finishes its turn before the runtime is destroyed.
  static void release(ThreadRuntime* runtime);

 private:
  enum class Ends : std::uint8_t { stopped, loop_taken_over };

  void run_loop();
  void wait_for_loop();
  Ends run_turns();
  void turn();
  void drain();

  Instant checked_at_ = {};  ///< the sockets, on the loop only
  Duration busy_ = {};       ///< on the loop only
  bool stopping_ = false;    ///< on the loop only
  bool orphaned_ = false;    ///< on the loop only: the loop deletes the runtime after it stopped
  std::list<OsThread> threads_;
};

Result<void> ThreadRuntime::start() {
  const bool started = lanes_->start() && watchdog_->start() &&
                       threads_.emplace_back().start("proa-loop", [this] { wait_for_loop(); }) &&
                       threads_.emplace_back().start("proa-loop", [this] { run_loop(); });
  if (started) return {};
  takeover.stop();
  threads_.clear();
  return no_thread_left();
}

void ThreadRuntime::release(ThreadRuntime* runtime) {
  if (runtime->on_loop()) {
    runtime->stopping_ = true;
    runtime->orphaned_ = true;
    return;
  }
  if (LanePool::on_lane_thread()) {
    return runtime->loop().post([runtime] { release(runtime); });
  }
  runtime->loop().post([runtime] { runtime->stopping_ = true; });
  runtime->threads_.clear();  // joins them
  runtime->end_threads();
  delete runtime;
}

void ThreadRuntime::wait_for_loop() {
  if (takeover.wait_for_loop()) run_loop();
}

void ThreadRuntime::run_loop() {
  while (run_turns() == Ends::loop_taken_over) {
    if (!takeover.wait_for_loop()) return;
  }
  drain();
  takeover.stop();
  if (orphaned_) {
    threads_.clear();  // joins the other one
    end_threads();
    delete this;
  }
  loop_of_this_thread = nullptr;
}

ThreadRuntime::Ends ThreadRuntime::run_turns() {
  while (!stopping_) {
    loop_of_this_thread = nullptr;  // a short task runs on a lane
    if (!lanes_->run_short_tasks()) return Ends::loop_taken_over;
    loop_of_this_thread = this;
    turn();
  }
  return Ends::stopped;
}

void ThreadRuntime::turn() {
  const bool wait = !turn_.must_go_on();
  if (wait) {
    arm_timer();
    sockets().wait();
    turn_.posts().awake();
  }
  const Instant begun = now();
  turns_->begin();
  const std::size_t handlers = wait ? sockets().handle() : 0;
  const Instant before = wait ? now() : begun;
  const bool is_recent = wait || before - checked_at_ < kCheckEvery;
  const bool check = !is_recent || turn_.timers().earliest() <= before;
  const std::size_t found = check ? sockets().check() : 0;
  if (wait || check) checked_at_ = before;
  Turn::Sockets done{.handlers = handlers + found};
  if (!check || sockets().is_drained()) done.drained_at = before;
  turn_.run(done);
  turns_->end();
  busy_ += now() - begun;
}

/// Runs the tasks posted before the last reference went; timers and sockets no more.
void ThreadRuntime::drain() {
  for (std::size_t turns = 0; !turn_.idle() && turns < kDrainTurnsMax; ++turns)
    turn_.run({});
}

struct ReleaseRuntime {
  void operator()(ThreadRuntime* runtime) const { ThreadRuntime::release(runtime); }
};

}  // namespace
}  // namespace proa::detail

namespace proa {

Result<std::shared_ptr<AsioRuntime>> make_runtime(const RuntimeOptions& options) {
  try {
    auto runtime = std::make_unique<detail::ThreadRuntime>(options);
    PROA_TRY(runtime->start());
    return std::shared_ptr<AsioRuntime>(runtime.release(), detail::ReleaseRuntime{});
  } catch (const boost::system::system_error& error) {
    return fail(Errc::io_error, std::string("cannot make an event loop: ") + error.what() +
                                    "; raise the limit of open files (ulimit -n)");
  }
}

}  // namespace proa
