#include <fcntl.h>

#include <atomic>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <string>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/runtime/asio.hpp"
#include "proa/runtime/loop/loop_runtime.hpp"

namespace proa::detail {
namespace {

namespace asio = boost::asio;

/// Runs the loop on the io_context of the embedding program. No other thread can take that over, so
/// all tasks of lanes run on threads of their own. Threads: as Runtime says.
class EmbeddedRuntime final : public LoopRuntime {
 public:
  EmbeddedRuntime(asio::io_context& io, const RuntimeOptions& options)
      : LoopRuntime(options, nullptr),
        io_(io),
        epoll_(io, ::fcntl(sockets().epoll(), F_DUPFD_CLOEXEC, 0)) {
    const bool nothing_waits = !turn_.must_go_on();
    PROA_ASSERT(nothing_waits);  // the next post will ask for a wake
    sockets().when_used([this] { follow_sockets(); });
  }
  /// Drops posted tasks that have not run: only the thread of the io_context could run them.
  ~EmbeddedRuntime() override {
    PROA_ASSERT(!LanePool::on_lane_thread());
    sockets().when_used(nullptr);
    end_threads();
  }

  Result<void> start() {
    post_to_io(&EmbeddedRuntime::note_run);
    if (watchdog_->start()) return {};
    return fail(Errc::io_error, "cannot start a thread: the system has none left");
  }
  bool on_loop() const override { return io_.get_executor().running_in_this_thread(); }
  void wake_loop() override { post_to_io(&EmbeddedRuntime::schedule_turn); }

 private:
  /// The io_context may outlive this runtime, so its tasks hold a weak reference.
  void post_to_io(void (EmbeddedRuntime::*step)()) {
    asio::post(io_, [weak = weak_from_this(), step] {
      const auto self = std::static_pointer_cast<EmbeddedRuntime>(weak.lock());
      if (self != nullptr) ((*self).*step)();
    });
  }

  void note_run() { has_run_ = true; }

  bool loop_has_ended() const override { return io_.stopped(); }

  void check_loop_runs() override {
    const bool has_ended = loop_has_ended();
    if (has_run_ && !has_ended) return;  // a handler takes long
    const std::string text = std::string{"no thread runs the io_context "} +
                             (has_ended ? "any more" : "yet") +
                             ", and a call waits for it: create and destroy nodes and transports "
                             "while another thread runs it, or "
                             "create them in one of its handlers";
    context().logger->log_now(LogLevel::error, text);
    if (has_ended) assert_failed(text.c_str(), __FILE__, __LINE__);
  }

  /// Waits for sockets and timers as long as there are any: an io_context without work may end.
  void follow_sockets() {
    const bool in_use = sockets().has_sockets() || sockets().timer_due() != Instant::never();
    if (!in_use) {
      boost::system::error_code ignored;  // there may be no wait
      return (void)epoll_.cancel(ignored);
    }
    if (std::exchange(waits_, true)) return;
    epoll_.async_wait(asio::posix::stream_descriptor::wait_read,
                      [weak = weak_from_this()](const boost::system::error_code& error) {
                        const auto self = std::static_pointer_cast<EmbeddedRuntime>(weak.lock());
                        if (self == nullptr) return;
                        self->waits_ = false;
                        error ? self->follow_sockets() : self->schedule_turn();
                      });
  }

  /// Posts twice: between the two the io_context finds all input that is ready and queues it before
  /// the turn, so that input that is ready together is handled in one turn.
  void schedule_turn() override {
    if (std::exchange(scheduled_, true)) return;
    post_to_io(&EmbeddedRuntime::post_turn);
  }
  void post_turn() { post_to_io(&EmbeddedRuntime::turn); }

  /// An exception ends the process: half a turn cannot be continued.
  void turn() noexcept {
    scheduled_ = false;
    turn_.posts().awake();
    turns_->begin();
    const Instant before = now();
    const std::size_t handlers = sockets().check();
    Turn::Sockets done{.handlers = handlers};
    if (sockets().is_drained()) done.drained_at = before;
    turn_.run(done);
    turns_->end();
    if (turn_.must_go_on()) return schedule_turn();
    arm_timer();
    follow_sockets();
  }

  asio::io_context& io_;
  std::atomic<bool> has_run_ = false;
  bool scheduled_ = false;                ///< on the loop only
  asio::posix::stream_descriptor epoll_;  ///< readable when a socket is ready or a timer is due
  bool waits_ = false;                    ///< for epoll_; on the loop only
};

}  // namespace
}  // namespace proa::detail

namespace proa {

Result<std::shared_ptr<AsioRuntime>> make_runtime(boost::asio::io_context& io,
                                                  const RuntimeOptions& options) {
  try {
    auto runtime = std::make_shared<detail::EmbeddedRuntime>(io, options);
    PROA_TRY(runtime->start());
    return runtime;
  } catch (const boost::system::system_error& error) {
    return fail(Errc::io_error, std::string("cannot use this event loop: ") + error.what());
  }
}

}  // namespace proa
