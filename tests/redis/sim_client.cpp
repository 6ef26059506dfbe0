#include "tests/redis/sim_client.hpp"

#include <array>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::redis {

SimClient::SimClient(testing::Scheduler& scheduler, testing::SimStreams& streams, std::string name,
                     std::uint64_t seed)
    : runtime_(std::make_shared<testing::SimRuntime>(
          scheduler, testing::SimRuntimeOptions{.server = 99}, seed)),
      layer_(streams.layer(runtime_, {std::move(name)})) {}

SimClient::~SimClient() {
  disconnect();
  runtime_->kill();
}

void SimClient::disconnect() {
  dialing_.reset();
  stream_.reset();
  listener_ = {};
  received_.clear();
  unsent_.clear();
  later_.clear();
  runtime_->cancel_timer(std::exchange(gap_timer_, {}));
}

void SimClient::ask_all(const ServerAddress& server, const std::vector<Arguments>& requests,
                        Duration limit, Done done, Duration gap) {
  PROA_ASSERT(!busy());
  PROA_ASSERT(!requests.empty());
  done_ = std::move(done);
  unanswered_ = requests.size();
  timer_ = runtime_->start_timer(runtime_->now() + limit, [this] { finish(std::nullopt); });
  if (server != server_) disconnect();
  server_ = server;
  gap_ = gap;
  for (const Arguments& arguments : requests) {
    if (later_.empty() || gap > Duration{}) later_.emplace_back();
    later_.back() += resp::encode_request(arguments);
  }
  if (stream_ != nullptr) return send_next();
  dialing_ = layer_->dial(server_, limit, [this](Result<std::unique_ptr<Stream>> stream) {
    on_connected(std::move(stream));
  });
}

void SimClient::on_connected(Result<std::unique_ptr<Stream>> stream) {
  if (!stream) return finish(std::nullopt);
  stream_ = std::move(*stream);
  await_bytes();
  send_next();
}

void SimClient::send_next() {
  unsent_ = std::move(later_.front());
  later_.pop_front();
  write();
}

void SimClient::write() {
  const ByteView piece = view_of(unsent_);
  const auto taken = stream_->write_some({&piece, 1});
  if (!taken) return finish(std::nullopt);
  unsent_.erase(0, *taken);
  if (!unsent_.empty()) return stream_->when_writable([this] { write(); });
  if (later_.empty()) return;
  gap_timer_ = runtime_->start_timer(runtime_->now() + gap_, [this] { send_next(); });
}

void SimClient::await_bytes() {
  stream_->when_readable([this] { on_readable(); });
}

void SimClient::on_readable() {
  std::array<std::byte, 4096> buffer = {};
  const auto got = stream_->read_some(buffer);
  if (!got) {
    stream_.reset();
    server_ = {};
    return finish(std::nullopt);
  }
  received_ += text_of(ByteView{buffer}.first(*got));
  await_bytes();
  while (busy() || listener_) {
    auto reply = resp::parse_reply(received_);
    PROA_ASSERT(reply.has_value());
    if (!reply->has_value()) return;
    received_.erase(0, (*reply)->bytes);
    busy() ? finish(std::move((*reply)->reply)) : listener_(std::move((*reply)->reply));
  }
}

/// Without a reply, no other request of the pipeline gets one.
void SimClient::finish(std::optional<resp::ClientReply> reply) {
  if (!reply) {
    const Done listener = std::exchange(listener_, {});
    disconnect();
    server_ = {};
    if (listener) listener(std::nullopt);
  }
  for (std::size_t left = reply ? 1 : unanswered_; left > 0; --left) {
    if (--unanswered_ > 0) {
      done_(reply);
      continue;
    }
    runtime_->cancel_timer(timer_);
    const Done done = std::exchange(done_, {});  // it may ask again
    done(reply);
  }
}

}  // namespace proa::redis
