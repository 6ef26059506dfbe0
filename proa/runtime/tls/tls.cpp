#include "proa/runtime/tls.hpp"

#include <map>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/base/host_port.hpp"
#include "proa/runtime/loop/asio_context.hpp"
#include "proa/runtime/tls/tls_files_watch.hpp"
#include "proa/runtime/tls/tls_handshake.hpp"

namespace proa {
namespace {

using detail::TlsHandshake;
using detail::TlsSide;

constexpr Duration kAcceptLimit = std::chrono::seconds{10};
/// Accepted connections whose handshake is not complete; beyond it the oldest is closed.
constexpr std::size_t kAcceptingMax = 64;

using Accepted = Fn<void(std::unique_ptr<Stream>)>;
using Dialed = Fn<void(Result<std::unique_ptr<Stream>>)>;

/// Logs why there is no encrypted connection. A server with a wrong certificate tries again
/// several times a second, so the same reason is a warning at most once a minute. Threads: the
/// loop.
class RefusalLog {
 public:
  /// @param who     the address that was dialled, or the host that connected
  /// @param remote  the address in `why`; its port differs each time
  void add(AsioRuntime& runtime, const std::string& who, const std::string& remote,
           const std::string& why) {
    const Instant now = runtime.now();
    std::erase_if(warned_, [&](const auto& reason) { return reason.second + kQuiet <= now; });
    std::string reason = why;
    if (const std::size_t at = why.find(remote); at != std::string::npos)
      reason.replace(at, remote.size(), who);
    const bool is_new = warned_.size() < kReasonsMax && warned_.emplace(reason, now).second;
    runtime.context().logger->log(is_new ? LogLevel::warn : LogLevel::debug, why);
  }

 private:
  static constexpr Duration kQuiet = std::chrono::minutes{1};
  static constexpr std::size_t kReasonsMax = 64;

  std::map<std::string, Instant> warned_ = {};
};

/// What a layer shares with its connection attempts. Threads: the loop.
struct TlsParts {
  std::shared_ptr<AsioRuntime> runtime;
  std::shared_ptr<detail::TlsFilesWatch> files;
  TlsOptions options;
  RefusalLog refusals = {};

  /// The certificate of the other side must have `name`, unless that is empty.
  std::unique_ptr<detail::TlsStream> wrap(std::unique_ptr<Stream> plain, TlsSide side,
                                          const std::string& name) const {
    auto engine = std::make_unique<detail::TlsEngine>(
        *files->credentials().context.native_handle(), side,
        detail::TlsExpectation{.name = name, .ca_file = options.ca_file});
    return std::make_unique<detail::TlsStream>(*runtime, std::move(plain), std::move(engine));
  }
};

/// Connects over the layer below, then encrypts. Threads: the loop.
class TlsDialing final : public Dialing {
 public:
  TlsDialing(std::shared_ptr<TlsParts> parts, ServerAddress address, Dialed done)
      : parts_(std::move(parts)), address_(std::move(address)), done_(std::move(done)) {}

  void begin(StreamLayer& plain, Duration limit) {
    const Instant deadline = parts_->runtime->now() + limit;
    below_ = plain.dial(address_, limit, [this, deadline](Result<std::unique_ptr<Stream>> stream) {
      connected(std::move(stream), deadline);
    });
  }

 private:
  void connected(Result<std::unique_ptr<Stream>> stream, Instant deadline) {
    if (!stream) return std::exchange(done_, {})(std::move(stream));
    const std::string remote = (*stream)->remote();
    Result<std::string> name = expected_name();
    if (!name) return finish(remote, fail(std::move(name).error()));
    handshake_ = std::make_unique<TlsHandshake>(
        parts_->runtime, parts_->wrap(std::move(*stream), TlsSide::dials, *name), deadline,
        [this, remote](Result<std::unique_ptr<Stream>> encrypted) {
          finish(remote, std::move(encrypted));
        });
  }

  Result<std::string> expected_name() const {
    if (!parts_->options.server_name.empty()) return parts_->options.server_name;
    if (const auto parsed = parse_host_port(address_.value)) return parsed->host;
    return refused(Errc::invalid_config, "the address '" + address_.value +
                                             "' has no host that a certificate could name; set "
                                             "TlsOptions::server_name");
  }

  void finish(const std::string& remote, Result<std::unique_ptr<Stream>> stream) {
    if (!stream)
      parts_->refusals.add(*parts_->runtime, address_.value, remote, stream.error().detail);
    std::exchange(done_, {})(std::move(stream));  // it may destroy this object
  }

  std::shared_ptr<TlsParts> parts_;
  ServerAddress address_;
  Dialed done_;
  std::unique_ptr<Dialing> below_ = {};
  std::unique_ptr<TlsHandshake> handshake_ = {};
};

class TlsStreamLayer final : public StreamLayer {
 public:
  TlsStreamLayer(std::shared_ptr<StreamLayer> plain, std::shared_ptr<TlsParts> parts)
      : plain_(std::move(plain)), parts_(std::move(parts)) {}
  ~TlsStreamLayer() override {
    Fn<void()> end = [this] {
      stop_listening();
      parts_->files->stop();
    };
    parts_->runtime->run_on_loop(end);
  }

  Result<void> listen(Accepted accepted) override {
    PROA_ASSERT(parts_->runtime->on_loop());
    accepted_ = std::move(accepted);
    return plain_->listen([this](std::unique_ptr<Stream> stream) { accept(std::move(stream)); });
  }
  void stop_listening() override {
    if (!accepted_) return;
    plain_->stop_listening();
    accepting_.clear();
    accepted_ = nullptr;
  }
  ServerAddress local_address() const override { return plain_->local_address(); }
  std::unique_ptr<Dialing> dial(const ServerAddress& address, Duration limit,
                                Dialed done) override {
    auto dialing = std::make_unique<TlsDialing>(parts_, address, std::move(done));
    dialing->begin(*plain_, limit);
    return dialing;
  }

 private:
  void accept(std::unique_ptr<Stream> stream);
  void finish(std::uint64_t number, const std::string& remote,
              Result<std::unique_ptr<Stream>> stream);

  std::shared_ptr<StreamLayer> plain_;
  std::shared_ptr<TlsParts> parts_;
  Accepted accepted_ = {};
  std::map<std::uint64_t, std::unique_ptr<TlsHandshake>> accepting_ = {};  ///< in order of arrival
  std::uint64_t arrived_ = 0;
};

void TlsStreamLayer::accept(std::unique_ptr<Stream> stream) {
  if (accepting_.size() >= kAcceptingMax) accepting_.erase(accepting_.begin());
  const std::uint64_t number = arrived_++;
  const std::string remote = stream->remote();
  auto handshake = std::make_unique<TlsHandshake>(
      parts_->runtime,
      parts_->wrap(std::move(stream), TlsSide::accepts, parts_->options.server_name),
      parts_->runtime->now() + kAcceptLimit,
      [this, number, remote](Result<std::unique_ptr<Stream>> encrypted) {
        finish(number, remote, std::move(encrypted));
      });
  accepting_.emplace(number, std::move(handshake));
}

void TlsStreamLayer::finish(std::uint64_t number, const std::string& remote,
                            Result<std::unique_ptr<Stream>> stream) {
  const auto ended = accepting_.extract(number);
  if (stream) return accepted_(std::move(*stream));
  const std::string host = remote.substr(0, remote.rfind(':'));
  parts_->refusals.add(*parts_->runtime, host, remote, stream.error().detail);
}

}  // namespace

Result<std::unique_ptr<StreamLayer>> tls_stream_layer(std::shared_ptr<AsioRuntime> runtime,
                                                      std::shared_ptr<StreamLayer> plain,
                                                      TlsOptions options) {
  PROA_TRY(auto files, detail::TlsFilesWatch::begin(runtime, options, *plain));
  auto parts = std::make_shared<TlsParts>(TlsParts{
      .runtime = std::move(runtime), .files = std::move(files), .options = std::move(options)});
  return std::make_unique<TlsStreamLayer>(std::move(plain), std::move(parts));
}

}  // namespace proa
