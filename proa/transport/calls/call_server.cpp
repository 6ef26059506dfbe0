#include "proa/transport/call_server.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/detail/hex.hpp"
#include "proa/transport/calls/call_client.hpp"
#include "proa/transport/calls/call_codec.hpp"
#include "proa/transport/calls/call_connection.hpp"
#include "proa/transport/streams/make_room.hpp"

namespace proa {

namespace {
constexpr std::size_t kUnsentAnswerBytesMax = std::size_t{1}
                                              << 20;  // answers the caller has not read
/// The inbox of a leader has room for as many.
constexpr std::size_t kCallsOfProcessMax = 65536;
/// More than a follower keeps open by default, with the framing of each call.
constexpr std::size_t kCallBytesOfProcessMax = std::size_t{272} << 20;
/// A server that closed without a hello is tried again after so long at the latest.
constexpr Duration kRedialPauseMax = std::chrono::seconds{1};
/// A follower forwards a change of the members; its handler does not learn who calls.
constexpr std::uint8_t kForwardedChange = 66;
}  // namespace

/// State shared by all connections of a server.
struct CallServer::Inner {
  std::shared_ptr<Runtime> runtime;
  CallOptions options;
  using Handler = Fn<void(CallInbound&, SharedBytes, CallRespond)>;
  std::map<std::uint8_t, std::shared_ptr<Handler>> handlers = {};  ///< one may replace itself
  std::size_t open_bytes = 0;  ///< of requests on all connections

  void on(std::uint8_t kind, Handler handler) {
    handlers[kind] = std::make_shared<Handler>(std::move(handler));
  }
  void log(LogLevel level, const std::string& text) const {
    if (options.logger->enabled(level)) options.logger->log(level, text);
  }
  void log_request(const CallHello& caller, std::string_view request) const {
    constexpr std::size_t kShownBytesMax = 512;
    std::string line = caller.origin + " asks to ";
    for (const char letter : request.substr(0, kShownBytesMax)) {
      const auto byte = static_cast<unsigned char>(letter);
      const bool is_plain = byte >= ' ' && byte <= '~' && byte != '\\';
      line += is_plain ? std::string(1, letter) : "\\" + to_hex(byte, 2);
    }
    log(LogLevel::info, line);
  }
};

/// A connection that a caller opened. Threads: the loop.
class CallInbound final : public CallConnectionOwner,
                          public UnsentAnswers,
                          public std::enable_shared_from_this<CallInbound> {
 public:
  CallInbound(std::shared_ptr<CallServer::Inner> server, std::unique_ptr<Stream> stream,
              Fn<void()> closed)
      : server_(std::move(server)),
        closed_(std::move(closed)),
        connection_(std::make_shared<CallConnection>(server_->runtime, std::move(stream),
                                                     server_->options, *this)) {}
  ~CallInbound() override {
    server_->open_bytes -= open_bytes_;
    on_sent();
  }
  CallInbound(const CallInbound&) = delete;
  CallInbound& operator=(const CallInbound&) = delete;

  void start() {
    connection_->start();
    hello_timer_ = server_->runtime->start_timer(
        server_->runtime->now() + server_->options.hello_limit, [weak = weak_from_this()] {
          const auto self = weak.lock();
          if (self == nullptr || !self->connection_->is_open()) return;
          self->close();
          self->on_end({.code = Errc::deadline, .detail = "no handshake in time"});
        });
  }
  void close() {
    server_->runtime->cancel_timer(hello_timer_);
    connection_->close();
  }
  Instant heard_at() const { return connection_->heard_at(); }
  const std::string& remote() const { return connection_->remote(); }

  const CallHello& caller() const { return caller_; }

  std::size_t bytes() const override { return connection_->unsent_bytes(); }
  void when_sent(Fn<void()> task) override {
    sent_ = std::move(task);
    if (bytes() == 0) on_sent();
  }
  void on_sent() override {
    if (sent_) server_->runtime->loop().post(std::exchange(sent_, {}));
  }

  bool takes_frames() const override {
    const bool has_room = open_calls_ == 0 || (open_calls_ < server_->options.open_calls_max &&
                                               open_bytes_ < server_->options.open_bytes_max);
    return has_room && connection_->unsent_bytes() < kUnsentAnswerBytesMax;
  }

  Result<void> on_hello(const CallHello& theirs) override {
    server_->runtime->cancel_timer(hello_timer_);
    caller_ = theirs;
    caller_.origin = remote();
    connection_->send_hello();
    return {};
  }

  Result<void> on_frame(const CallFrame& frame, SharedBytes body) override {
    if (frame.type != CallFrameType::request)
      return fail(Errc::protocol_error, "the caller sent an answer");
    const std::string& group = server_->options.hello.group;
    if (!caller_.group.empty() && caller_.group != group) {
      return fail(Errc::protocol_error, "the caller wants group " + caller_.group +
                                            ", this server belongs to group " + group);
    }
    if (frame.kind == kForwardedChange) server_->log_request(caller_, "change the members");
    ++open_calls_;
    open_bytes_ += frame.body_bytes;
    server_->open_bytes += frame.body_bytes;
    CallRespond respond = [weak = weak_from_this(), frame](Result<SharedBytes> result) {
      if (const auto self = weak.lock()) self->answer(frame, std::move(result));
    };
    const auto found = server_->handlers.find(frame.kind);
    if (const auto handler = found != server_->handlers.end() ? found->second : nullptr) {
      (*handler)(*this, std::move(body), std::move(respond));
    } else {
      respond(refused(Errc::unsupported_protocol,
                      "call kind " + std::to_string(frame.kind) +
                          " is unknown; this server may run an older release or be "
                          "starting"));
    }
    return {};
  }

  void on_end(const Error& why) override {
    const bool clean = why.code == Errc::peer_unreachable && open_calls_ == 0;
    server_->log(
        clean ? LogLevel::debug : LogLevel::warn,
        "connection of Proa's own protocol from " + remote() + " is closed: " + why.detail);
    server_->runtime->cancel_timer(hello_timer_);
    Fn<void()> closed = std::exchange(closed_, {});
    if (closed) closed();
  }

 private:
  void answer(const CallFrame& request, Result<SharedBytes> result) {
    const bool waited = !takes_frames();
    PROA_ASSERT(open_calls_ > 0);
    --open_calls_;
    open_bytes_ -= request.body_bytes;
    server_->open_bytes -= request.body_bytes;
    if (!connection_->is_open()) return;
    CallFrame frame{.type = result ? CallFrameType::answer : CallFrameType::failure,
                    .kind = request.kind,
                    .number = request.number};
    SharedBytes body;
    if (result) {
      body = std::move(*result);
    } else {
      CallWriter writer;
      encode(result.error(), writer);
      body = writer.take();
    }
    frame.body_bytes = body.size();
    connection_->send(frame, body);
    if (waited) connection_->read_on();
  }

  std::shared_ptr<CallServer::Inner> server_;
  Fn<void()> closed_;
  Fn<void()> sent_ = {};
  std::shared_ptr<CallConnection> connection_;
  CallHello caller_ = {};
  TimerId hello_timer_ = {};
  std::size_t open_calls_ = 0;
  std::size_t open_bytes_ = 0;
};

class CallServer::Port final : public CallPort {
 public:
  Port(std::shared_ptr<Inner> server, std::shared_ptr<StreamLayer> streams)
      : server_(std::move(server)), streams_(std::move(streams)) {}

  void on(std::uint8_t kind, Handler handler) override {
    server_->on(kind, [handler = std::move(handler)](CallInbound&, SharedBytes body,
                                                     CallRespond respond) mutable {
      handler(std::move(body), std::move(respond));
    });
  }
  void on_paced(std::uint8_t kind, PacedHandler handler) override {
    server_->on(kind, [handler = std::move(handler)](CallInbound& from, SharedBytes body,
                                                     CallRespond respond) mutable {
      handler(std::move(body), std::move(respond), from.weak_from_this());
    });
  }
  std::unique_ptr<CallPeer> connect(const ServerAddress& to) override {
    CallOptions options = server_->options;
    options.server = {};
    options.cluster = {};
    return dial(to, std::move(options));
  }
  std::unique_ptr<CallPeer> connect_to(const Server& to) override {
    CallOptions options = server_->options;
    options.server = to.id;
    return dial(to.address, std::move(options));
  }

  void belong_to(std::function<ClusterId()> cluster) override {
    server_->options.cluster = std::move(cluster);
  }

 private:
  /// All callers of this process share a connection.
  std::unique_ptr<CallPeer> dial(const ServerAddress& to, CallOptions options) const {
    options.open_calls_max = std::max(options.open_calls_max, kCallsOfProcessMax);
    options.open_bytes_max = std::max(options.open_bytes_max, kCallBytesOfProcessMax);
    options.silent_last = std::min(options.silent_last, kRedialPauseMax);
    return std::make_unique<CallClient>(server_->runtime, streams_, to, std::move(options));
  }

  std::shared_ptr<Inner> server_;
  std::shared_ptr<StreamLayer> streams_;
};

CallServer::CallServer(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
                       CallOptions options)
    : inner_(std::make_shared<Inner>(
          Inner{.runtime = std::move(runtime), .options = std::move(options)})),
      streams_(std::move(streams)) {}

// Streams may only be destroyed on the loop.
CallServer::~CallServer() {
  const auto inner = inner_;
  Fn<void()> end = [this] {
    stop();
    inner_->handlers.clear();
    streams_.reset();
  };
  inner->runtime->run_on_loop(end);
}

std::shared_ptr<CallPort> CallServer::port() const {
  return std::make_shared<Port>(inner_, streams_);
}

std::shared_ptr<const std::size_t> CallServer::open_bytes() const {
  return {inner_, &inner_->open_bytes};
}

void CallServer::log_request(const CallHello& caller, std::string_view request) const {
  inner_->log_request(caller, request);
}

void CallServer::on(std::uint8_t kind, Handler handler) {
  inner_->on(kind, [handler = std::move(handler)](CallInbound& from, SharedBytes body,
                                                  CallRespond respond) mutable {
    handler(from.caller(), std::move(body), std::move(respond));
  });
}

Result<void> CallServer::start() {
  PROA_ASSERT(!listens_);
  PROA_TRY(streams_->listen([this](std::unique_ptr<Stream> stream) {
    if (listens_) accept(std::move(stream));
  }));
  listens_ = true;
  return {};
}

void CallServer::stop() {
  if (!std::exchange(listens_, false)) return;
  streams_->stop_listening();
  for (const auto& [number, connection] : std::exchange(inbound_, {}))
    connection->close();
}

void CallServer::accept(std::unique_ptr<Stream> stream) {
  make_room(inbound_, *inner_);
  const std::uint64_t number = accepted_++;
  auto connection = std::make_shared<CallInbound>(inner_, std::move(stream),
                                                  [this, number] { inbound_.erase(number); });
  inbound_.emplace(number, connection);
  connection->start();
}

}  // namespace proa
