#include "proa/transport/net/net_channel.hpp"

#include <algorithm>
#include <utility>

namespace proa {

namespace {
constexpr std::size_t kReplyChunkBytes = std::size_t{4} << 10;
constexpr std::size_t kFramingBytes = 256;  // estimate: a request without its entries
constexpr std::size_t kBytesPerLimit = std::size_t{16} << 20;
constexpr int kChecksPerLimit = 4;

std::size_t size_to_expect(const Request& request) {
  const auto* append = std::get_if<AppendEntriesRequest>(&request);
  return kFramingBytes + (append == nullptr ? 0 : append->entries.encoded_bytes());
}
}  // namespace

NetChannel::NetChannel(std::shared_ptr<NetContext> net, Options options)
    : net_(std::move(net)),
      options_(std::move(options)),
      backoff_(net_->options.redial_first, net_->options.redial_last, net_->random.split()),
      received_(kReplyChunkBytes) {}

NetChannel::~NetChannel() { PROA_ASSERT(cancelled_); }

// ---- Sending ----

// An empty window takes a request of any size, or a larger one could never be sent.
bool NetChannel::window_is_open(std::size_t more) const {
  return open_.empty() || open_bytes_ + more <= net_->options.window_bytes;
}

bool NetChannel::send(const Request& request, Respond& done) {
  PROA_ASSERT(!cancelled_);
  if (const std::size_t bytes = size_to_expect(request); !window_is_open(bytes)) {
    refused_bytes_ = bytes;
    return false;
  }
  if (const auto question = pre_votes_.question_before(request)) enqueue(*question, [](auto) {});
  enqueue(request, std::move(done));
  watch_limit();
  connect();
  net_->to_flush.add(shared_from_this());
  return true;
}

void NetChannel::enqueue(const Request& request, Respond done) {
  wire::EncodedMessage message = wire::encode(request);
  const std::size_t bytes = message.bytes;
  unsent_.push(std::move(message));
  open_bytes_ += bytes;
  queued_bytes_ += bytes;
  open_.push_back({.kind = wire::kind_of(request),
                   .sent_at = net_->runtime->now(),
                   .bytes = bytes,
                   .end = queued_bytes_,
                   .done = std::move(done)});
}

void NetChannel::when_writable(Fn<void()> callback) {
  PROA_ASSERT(!when_writable_);
  when_writable_ = std::move(callback);
  wake_sender();
}

// The callback runs later, never inside the call that opened the window.
void NetChannel::wake_sender() {
  if (!when_writable_ || !window_is_open(refused_bytes_)) return;
  net_->runtime->loop().post([weak = weak()] {
    const auto self = weak.lock();
    if (self == nullptr || !self->when_writable_) return;
    std::exchange(self->when_writable_, {})();
  });
}

void NetChannel::flush() {
  if (stream_.is_open() && !stream_.awaits_room()) write();
}

void NetChannel::write() {
  if (auto written = unsent_.write_to(*stream_); !written) return fail(std::move(written).error());
  if (!unsent_.empty()) stream_.await_room<&NetChannel::write>(weak());
}

// ---- The connection ----

void NetChannel::connect() {
  if (stream_.is_open() || dialing_ != nullptr || redial_timer_ != TimerId{}) return;
  if (net_->runtime->now() >= redial_at_) return dial();
  redial_timer_ = net_->runtime->start_timer(redial_at_, [weak = weak()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->redial_timer_ = {};
    if (!self->open_.empty()) self->dial();
  });
}

void NetChannel::dial() {
  dialing_ = net_->streams->dial(net_->address_of(options_.peer), net_->options.dial_limit,
                                 [weak = weak()](Result<std::unique_ptr<Stream>> stream) {
                                   if (const auto self = weak.lock())
                                     self->on_dialled(std::move(stream));
                                 });
}

void NetChannel::on_dialled(Result<std::unique_ptr<Stream>> stream) {
  if (cancelled_) return;
  dialing_.reset();
  if (!stream) return fail(std::move(stream).error());
  stream_.open(std::move(stream).value());
  stream_.await_bytes<&NetChannel::on_readable>(weak());
  write();
}

// ---- Replies ----

// Callbacks keep the order of their requests, but a busy loop runs the task of fail() late.
void NetChannel::on_readable() {
  if (!failed_.empty()) report_failed();
  if (!stream_.is_open()) return;
  auto arrived = stream_->read_some(received_.space());
  if (!arrived) return closed_by_peer(std::move(arrived).error());
  received_.received(*arrived);
  progress_at_ = net_->runtime->now();
  deliver_replies();
  if (!stream_.is_open()) return;
  stream_.await_bytes<&NetChannel::on_readable>(weak());
  wake_sender();
}

// A callback may send, drop the connection because of the reply, or destroy the peer.
void NetChannel::deliver_replies() {
  while (stream_.is_open() && received_.unread_bytes() > 0) {
    if (open_.empty()) {
      return fail({.code = Errc::protocol_error, .detail = "received a reply without a request"});
    }
    auto decoded = decoder_.next(open_.front().kind, received_.unread());
    if (!decoded) return fail(std::move(decoded).error());
    if (!decoded->has_value()) return;  // the reply is incomplete
    received_.take((*decoded)->bytes, ReceiveBuffer::Taken::copied);
    Open answered = std::move(open_.front());
    open_.pop_front();
    open_bytes_ -= answered.bytes;
    Result<Reply>& reply = (*decoded)->reply;
    pre_votes_.on_reply(reply, awaits_pre_vote());
    if (!reply) reply.error().detail = options_.name + ": " + reply.error().detail;
    answered.done(std::move(reply));
    if (stream_.is_open()) backoff_.succeeded();
  }
}

// ---- The end of a connection ----

// One timer watches the oldest open request. It is moved when it fires, not with each reply.
void NetChannel::watch_limit() {
  if (limit_timer_ != TimerId{} || open_.empty()) return;
  const Instant next_check = net_->runtime->now() + options_.limit / kChecksPerLimit;
  limit_timer_ = net_->runtime->start_timer(std::min(next_check, deadline()), [weak = weak()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->limit_timer_ = {};
    self->check_limit();
  });
}

// The peer has to store the request before it answers, which takes longer for a large one.
Duration NetChannel::limit() const {
  return multiplied(options_.limit, 1 + open_.front().bytes / kBytesPerLimit);
}

Instant NetChannel::silent_since() const { return std::max(open_.front().sent_at, progress_at_); }

void NetChannel::check_limit() {
  if (open_.empty()) return;
  note_arrived_bytes();
  if (net_->runtime->now() < deadline()) return watch_limit();
  fail({.code = Errc::peer_unreachable,
        .detail = "no reply within " + to_string(limit()) + "; the connection is closed"});
}

// Once the oldest request has arrived, only its reply is progress: a machine may still receive
// although its server hangs.
void NetChannel::note_arrived_bytes() {
  if (!stream_.is_open()) return;
  const std::uint64_t on_the_way = unsent_.bytes() + stream_->unacknowledged_bytes();
  const std::uint64_t arrived = queued_bytes_ - std::min(queued_bytes_, on_the_way);
  const Open& oldest = open_.front();
  const std::uint64_t before = std::max(arrived_bytes_, oldest.end - oldest.bytes);
  if (before < arrived && arrived < oldest.end) progress_at_ = net_->runtime->now();
  arrived_bytes_ = arrived;
}

// PreVoteSupport has the rule for a connection that ends in place of the reply to a pre-vote.
void NetChannel::closed_by_peer(Error error) {
  const bool is_refused_pre_vote = awaits_pre_vote() && received_.unread_bytes() == 0;
  std::optional<Reply> reply = is_refused_pre_vote ? pre_votes_.on_closed() : std::nullopt;
  if (!reply) return fail(std::move(error));
  Open pre_vote = std::move(open_.front());
  open_.pop_front();
  open_bytes_ -= pre_vote.bytes;
  error.detail = "has no pre-vote, which counts as a grant: " + error.detail;
  fail(std::move(error));
  pre_vote.done(*std::move(reply));  // may destroy the peer
}

// Open requests fail, because a reply can only come on the connection of its request. The callbacks
// run later, because flush() may run none.
void NetChannel::fail(Error error) {
  error.detail = options_.name + ": " + error.detail;
  net_->log(backoff_.failing() || open_.empty() ? LogLevel::debug : LogLevel::warn,
            error.detail + " (" + std::to_string(open_.size()) + " open requests fail)");
  disconnect();
  redial_at_ = net_->runtime->now() + backoff_.failed();
  if (options_.on_failure) options_.on_failure();
  if (open_.empty()) return;
  give_up_open(error);
  net_->runtime->loop().post([weak = weak()] {
    if (const auto self = weak.lock()) self->report_failed();
  });
}

void NetChannel::disconnect() {
  stream_.close();
  dialing_.reset();
  unsent_.clear();
  queued_bytes_ = arrived_bytes_ = 0;
  received_ = ReceiveBuffer{kReplyChunkBytes};
  decoder_ = {};
  pre_votes_.on_disconnected();
  net_->runtime->cancel_timer(std::exchange(limit_timer_, {}));
}

void NetChannel::give_up_open(const Error& error) {
  for (Open& request : open_)
    failed_.push_back({.error = error, .done = std::move(request.done)});
  open_.clear();
  open_bytes_ = 0;
}

void NetChannel::report_failed() {
  while (!failed_.empty()) {
    Failed request = std::move(failed_.front());
    failed_.pop_front();
    request.done(proa::fail(std::move(request.error)));
  }
  wake_sender();
}

void NetChannel::drop(const std::string& why) {
  if (!stream_.is_open() && dialing_ == nullptr) return;
  fail({.code = Errc::peer_unreachable, .detail = why});
}

void NetChannel::drop_refusing() {
  if (stream_.is_open()) drop("the server there refuses requests; the address is resolved again");
}

// A proxy may have taken the whole request and pass it on slowly. So a request that is repeated
// gets the whole limit.
void NetChannel::drop_if_silent(Duration silence, const std::string& why) {
  if (open_.empty() || !stream_.is_open() || backoff_.failing()) return;
  note_arrived_bytes();
  if (silent_since() + silence <= net_->runtime->now()) drop(why);
}

void NetChannel::cancel() {
  if (std::exchange(cancelled_, true)) return;
  const auto self = shared_from_this();  // a callback may destroy the peer
  disconnect();
  net_->runtime->cancel_timer(std::exchange(redial_timer_, {}));
  when_writable_ = {};
  give_up_open(
      {.code = Errc::peer_unreachable, .detail = options_.name + ": connection closed locally"});
  report_failed();
}

}  // namespace proa
