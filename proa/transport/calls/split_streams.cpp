#include "proa/transport/split_streams.hpp"

#include <array>
#include <map>
#include <utility>

#include "proa/transport/calls/call_frames.hpp"
#include "proa/transport/peeked_stream.hpp"

namespace proa {
namespace {

using Accepted = Fn<void(std::unique_ptr<Stream>)>;
enum Side : std::size_t { raft_side, calls_side };

}  // namespace

struct SplitStreams::Inner : std::enable_shared_from_this<SplitStreams::Inner> {
  Inner(std::shared_ptr<Runtime> on, std::shared_ptr<StreamLayer> shared, SplitOptions with)
      : runtime(std::move(on)), port(std::move(shared)), options(std::move(with)) {}

  struct Undecided {
    std::unique_ptr<Stream> stream = {};
    TimerId timer = {};
  };

  Result<void> listen(Side side, Accepted accepted);
  void stop_listening(Side side);
  void accept(std::unique_ptr<Stream> stream);
  void await_first_byte(std::uint64_t number);
  void on_readable(std::uint64_t number);
  std::unique_ptr<Stream> take(std::uint64_t number);
  void drop(std::uint64_t number, const std::string& why, LogLevel level = LogLevel::info);
  bool is_listening() const { return listeners[raft_side] || listeners[calls_side]; }

  std::shared_ptr<Runtime> runtime;
  std::shared_ptr<StreamLayer> port;
  SplitOptions options;
  std::array<Accepted, 2> listeners = {};
  std::map<std::uint64_t, Undecided> undecided = {};  ///< in order of arrival
  std::uint64_t arrived = 0;
};

Result<void> SplitStreams::Inner::listen(Side side, Accepted accepted) {
  PROA_ASSERT(!listeners[side]);
  if (!is_listening()) {
    PROA_TRY(port->listen([weak = weak_from_this()](std::unique_ptr<Stream> stream) {
      if (const auto self = weak.lock()) self->accept(std::move(stream));
    }));
  }
  listeners[side] = std::move(accepted);
  return {};
}

void SplitStreams::Inner::stop_listening(Side side) {
  if (!listeners[side]) return;
  listeners[side] = {};
  if (is_listening()) return;
  port->stop_listening();
  while (!undecided.empty())
    take(undecided.begin()->first);
}

void SplitStreams::Inner::accept(std::unique_ptr<Stream> stream) {
  if (!undecided.empty() && undecided.size() >= options.undecided_max) {
    drop(undecided.begin()->first, "too many connections have sent nothing");
  }
  const std::uint64_t number = arrived++;
  const TimerId timer = runtime->start_timer(runtime->now() + options.first_byte_limit,
                                             [weak = weak_from_this(), number] {
                                               if (const auto self = weak.lock())
                                                 self->drop(number, "nothing was received in time");
                                             });
  undecided.emplace(number, Undecided{.stream = std::move(stream), .timer = timer});
  await_first_byte(number);
}

void SplitStreams::Inner::await_first_byte(std::uint64_t number) {
  undecided.at(number).stream->when_readable([weak = weak_from_this(), number] {
    if (const auto self = weak.lock()) self->on_readable(number);
  });
}

void SplitStreams::Inner::on_readable(std::uint64_t number) {
  std::array<std::byte, 1> first{};
  const auto read = undecided.at(number).stream->read_some(first);
  if (!read) return drop(number, read.error().detail, LogLevel::debug);  // as by a health check
  if (*read == 0) return await_first_byte(number);
  const Side side =
      first[0] == options.first_byte.value_or(kCallFirstByte) ? calls_side : raft_side;
  if (!listeners[side] && side == raft_side) {
    // A leader tries several times a second while this server waits to be added.
    return drop(number, "Raft has not started on this server", LogLevel::debug);
  }
  if (!listeners[side]) return drop(number, "this server does not answer Proa's own protocol");
  listeners[side](std::make_unique<PeekedStream>(runtime, take(number), first[0]));
}

std::unique_ptr<Stream> SplitStreams::Inner::take(std::uint64_t number) {
  const auto found = undecided.find(number);
  runtime->cancel_timer(found->second.timer);
  std::unique_ptr<Stream> stream = std::move(found->second.stream);
  undecided.erase(found);
  return stream;
}

void SplitStreams::Inner::drop(std::uint64_t number, const std::string& why, LogLevel level) {
  const std::unique_ptr<Stream> stream = take(number);
  if (!options.logger->enabled(level)) return;
  options.logger->log(level, "connection from " + stream->remote() + " is closed: " + why);
}

namespace {

/// The stream layer of one of the two protocols.
template <class Inner>
class SideLayer final : public StreamLayer {
 public:
  SideLayer(std::shared_ptr<Inner> inner, Side side) : inner_(std::move(inner)), side_(side) {}
  ~SideLayer() override { stop_listening(); }
  SideLayer(const SideLayer&) = delete;
  SideLayer& operator=(const SideLayer&) = delete;

  Result<void> listen(Accepted accepted) override {
    PROA_TRY(inner_->listen(side_, std::move(accepted)));
    listens_ = true;
    return {};
  }
  void stop_listening() override {
    if (std::exchange(listens_, false)) inner_->stop_listening(side_);
  }
  ServerAddress local_address() const override { return inner_->port->local_address(); }
  std::unique_ptr<Dialing> dial(const ServerAddress& address, Duration limit,
                                Fn<void(Result<std::unique_ptr<Stream>>)> done) override {
    return inner_->port->dial(address, limit, std::move(done));
  }
  void admit_members(const ConfigurationAt& latest) override {
    inner_->port->admit_members(latest);
  }

 private:
  std::shared_ptr<Inner> inner_;
  Side side_;
  bool listens_ = false;
};

}  // namespace

SplitStreams::SplitStreams(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> port,
                           SplitOptions options)
    : inner_(std::make_shared<Inner>(std::move(runtime), std::move(port), std::move(options))) {}

std::shared_ptr<StreamLayer> SplitStreams::raft() const {
  return std::make_shared<SideLayer<Inner>>(inner_, raft_side);
}

std::shared_ptr<StreamLayer> SplitStreams::calls() const {
  return std::make_shared<SideLayer<Inner>>(inner_, calls_side);
}

}  // namespace proa
