#include "proa/transport/calls/call_client.hpp"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "proa/transport/calls/call_codec.hpp"
#include "proa/transport/calls/call_connection.hpp"
#include "proa/transport/streams/backoff.hpp"

namespace proa {

/// The connection of a CallClient and its open calls. Threads: the loop.
class CallOutbound final : public CallConnectionOwner,
                           public std::enable_shared_from_this<CallOutbound> {
 public:
  CallOutbound(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
               ServerAddress to, CallOptions options)
      : runtime_(std::move(runtime)),
        streams_(std::move(streams)),
        listed_(to),
        to_(std::move(to)),
        options_(std::move(options)),
        backoff_(options_.redial_first, options_.redial_last, Random{runtime_->seed()}),
        no_hello_backoff_(options_.silent_first, options_.silent_last, Random{runtime_->seed()}) {}

  void call(std::uint8_t kind, SharedBytes body, Duration limit, CallClient::Done done);
  void cancel();
  const std::optional<CallHello>& hello() const { return hello_; }

  bool takes_frames() const override { return true; }
  Result<void> on_hello(const CallHello& theirs) override;
  Result<void> on_frame(const CallFrame& frame, SharedBytes body) override;
  void on_end(const Error& why) override;

 private:
  struct Call {
    std::uint8_t kind = 0;
    SharedBytes body = {};  ///< until it is sent
    std::size_t bytes = 0;
    Instant due = {};
    std::optional<Instant> sent_at = {};
    CallClient::Done done = {};
  };
  using Calls = std::map<std::uint64_t, Call>;  ///< by number, in the order of the calls

  bool is_backed_up() const;
  std::optional<Error> refusal(std::size_t bytes) const;
  Result<void> check_server(const CallHello& theirs) const;
  void dial();
  void on_dialled(Result<std::unique_ptr<Stream>> stream);
  void send(std::uint64_t number, Call& call, Instant now);
  Call take(Calls::iterator call);
  void fail_all(const Error& why);
  void fail(Error why);
  void watch(Instant due);
  bool shows_silence(const Call& late, Instant now);
  void on_due();

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<StreamLayer> streams_;
  ServerAddress listed_;
  ServerAddress to_;  ///< of the last dial
  CallOptions options_;
  Backoff backoff_;
  Backoff no_hello_backoff_;  ///< after the server closed without a hello

  std::unique_ptr<Dialing> dialing_ = {};
  std::shared_ptr<CallConnection> connection_ = {};
  std::optional<CallHello> hello_ = {};
  bool has_had_hello_ = false;  ///< also on an earlier connection, so the server has this protocol
  Instant hello_due_ = Instant::never();
  std::optional<Instant> silent_since_ = {};  ///< see shows_silence
  Instant redial_at_ = {};
  Error last_failure_ = {};

  Calls open_ = {};
  /// The open calls up to `last_sorted_`. Most calls end before the timer runs, so only the timer
  /// sorts them.
  std::set<std::pair<Instant, std::uint64_t>> due_ = {};
  std::uint64_t last_sorted_ = 0;
  std::size_t open_bytes_ = 0;
  std::uint64_t last_number_ = 0;
  TimerId timer_ = {};
  Instant timer_due_ = Instant::never();  ///< no open call is due earlier, sorted or not
};

// ---- Calls ----

/// A call that timed out is not open, but its bytes may still wait.
bool CallOutbound::is_backed_up() const {
  return connection_ != nullptr && connection_->unsent_bytes() >= options_.open_bytes_max;
}

std::optional<Error> CallOutbound::refusal(std::size_t bytes) const {
  if (bytes > options_.call_bytes_max) {
    return proa::refusal(Errc::command_too_large, "a call of " + std::to_string(bytes) +
                                                      " bytes is beyond call_bytes_max = " +
                                                      std::to_string(options_.call_bytes_max));
  }
  if (open_.size() >= options_.open_calls_max || open_bytes_ >= options_.open_bytes_max) {
    return proa::refusal(Errc::busy, std::to_string(open_.size()) + " calls to " + to_.value +
                                         " are open; try again later");
  }
  if (is_backed_up()) {
    return proa::refusal(Errc::busy, std::to_string(connection_->unsent_bytes()) + " bytes for " +
                                         to_.value + " are not sent yet; try again later");
  }
  if (connection_ == nullptr && dialing_ == nullptr && runtime_->now() < redial_at_) {
    return proa::refusal(last_failure_.code, last_failure_.detail);
  }
  return {};
}

void CallOutbound::call(std::uint8_t kind, SharedBytes body, Duration limit,
                        CallClient::Done done) {
  if (open_.empty() && is_backed_up())  // no timer would notice that the connection is broken
    fail({.code = Errc::peer_unreachable, .detail = "the calls timed out before they were sent"});
  if (auto refused = refusal(body.size())) {
    return runtime_->loop().post([done = std::move(done), why = std::move(*refused)]() mutable {
      done(proa::fail(std::move(why)));
    });
  }
  const std::uint64_t number = ++last_number_;
  const std::size_t bytes = body.size();
  const Instant now = runtime_->now();
  const auto call = open_.emplace_hint(open_.end(), number,
                                       Call{.kind = kind,
                                            .body = std::move(body),
                                            .bytes = bytes,
                                            .due = now + limit,
                                            .done = std::move(done)});
  open_bytes_ += bytes;
  watch(call->second.due);
  if (hello_) return send(number, call->second, now);
  if (connection_ == nullptr && dialing_ == nullptr) dial();
}

void CallOutbound::send(std::uint64_t number, Call& call, Instant now) {
  call.sent_at = now;
  const CallFrame frame{.type = CallFrameType::request,
                        .kind = call.kind,
                        .number = number,
                        .body_bytes = call.bytes};
  connection_->send(frame, std::exchange(call.body, {}));
}

CallOutbound::Call CallOutbound::take(Calls::iterator call) {
  Call taken = std::move(call->second);
  open_bytes_ -= taken.bytes;
  due_.erase({taken.due, call->first});
  open_.erase(call);
  return taken;
}

// ---- The connection ----

/// The connections of Raft log the errors of CallOptions::addresses.
void CallOutbound::dial() {
  if (options_.addresses != nullptr && !options_.server.value.empty())
    to_ = options_.addresses->address_of(options_.server).value_or(listed_);
  dialing_ = streams_->dial(to_, options_.dial_limit,
                            [weak = weak_from_this()](Result<std::unique_ptr<Stream>> stream) {
                              if (const auto self = weak.lock())
                                self->on_dialled(std::move(stream));
                            });
}

void CallOutbound::on_dialled(Result<std::unique_ptr<Stream>> stream) {
  dialing_.reset();
  if (!stream) return fail(std::move(stream).error());
  connection_ = std::make_shared<CallConnection>(runtime_, std::move(*stream), options_, *this);
  connection_->send_hello();
  connection_->start();
  hello_due_ = runtime_->now() + options_.hello_limit;
  watch(hello_due_);
}

Result<void> CallOutbound::on_hello(const CallHello& theirs) {
  const std::string& group = options_.hello.group;
  if (!group.empty() && theirs.group != group) {
    return proa::fail(Errc::protocol_error,
                      "the server belongs to group " + theirs.group + ", not to group " + group);
  }
  PROA_TRY(check_server(theirs));
  hello_ = theirs;
  has_had_hello_ = true;
  hello_due_ = Instant::never();
  backoff_.succeeded();
  no_hello_backoff_.succeeded();
  for (auto& [number, call] : open_)
    send(number, call, runtime_->now());
  return {};
}

Result<void> CallOutbound::check_server(const CallHello& theirs) const {
  const ServerId& wanted = options_.server;
  // Old versions of hashicorp/raft name a server by its address.
  const bool has_id = !wanted.value.empty() && wanted.value != listed_.value;
  const std::string at =
      "at " + to_.value + (has_id ? ", the address of " + wanted.value : "") + ", ";
  if (has_id && !theirs.id.value.empty() && theirs.id != wanted)
    return proa::fail(Errc::not_leader, at + theirs.id.value + " answers");
  const ClusterId ours = options_.cluster ? options_.cluster() : ClusterId{};
  if (are_different(ours, theirs.cluster))
    return proa::fail(Errc::not_leader, at + "a server of another cluster answers");
  return {};
}

Result<void> CallOutbound::on_frame(const CallFrame& frame, SharedBytes body) {
  if (frame.type == CallFrameType::request)
    return proa::fail(Errc::protocol_error, "the server sent a request");
  const auto found = open_.find(frame.number);
  if (found == open_.end()) return {};  // it has timed out
  if (frame.type == CallFrameType::answer) {
    take(found).done(std::move(body));
    return {};
  }
  CallReader reader{body};
  Error error = decode_error(reader);
  PROA_TRY(reader.finish("the error"));
  take(found).done(proa::fail(std::move(error)));
  return {};
}

void CallOutbound::on_end(const Error& why) {
  Error reason = why;
  if (!has_had_hello_ && why.code == Errc::peer_unreachable) {
    reason.code = Errc::unsupported_protocol;
    const bool has_advice = why.detail.contains("; ");
    if (!has_advice)
      reason.detail +=
          " before the handshake, as servers with TLS or of hashicorp/raft do; it may also be "
          "starting";
  }
  fail(std::move(reason));
}

void CallOutbound::fail(Error why) {
  const bool closed_without_hello = connection_ != nullptr && !has_had_hello_;
  const Duration pause = closed_without_hello ? no_hello_backoff_.failed() : backoff_.failed();
  redial_at_ = runtime_->now() + pause;
  if (connection_ != nullptr) connection_->close();
  connection_.reset();
  hello_.reset();
  hello_due_ = Instant::never();
  const bool named = why.detail.contains(to_.value);
  last_failure_ = {.code = why.code,
                   .detail = named ? std::move(why.detail) : to_.value + ": " + why.detail};
  fail_all(last_failure_);
}

// A callback may call again or destroy the client.
void CallOutbound::fail_all(const Error& why) {
  const auto self = shared_from_this();
  due_.clear();
  open_bytes_ = 0;
  for (auto& [number, call] : std::exchange(open_, {})) {
    Error error = why;
    error.outcome = call.sent_at ? Outcome::unknown : Outcome::not_executed;
    call.done(proa::fail(std::move(error)));
  }
}

void CallOutbound::cancel() {
  runtime_->cancel_timer(timer_);
  dialing_.reset();
  if (connection_ != nullptr) connection_->close();
  connection_.reset();
  hello_.reset();
  fail_all({.code = Errc::shutdown, .detail = "the client of " + to_.value + " was closed"});
}

// ---- Time ----

void CallOutbound::watch(Instant due) {
  if (due >= timer_due_) return;
  runtime_->cancel_timer(timer_);
  timer_due_ = due;
  timer_ = runtime_->start_timer(due, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->timer_due_ = Instant::never();
    self->on_due();
    self->watch(self->hello_due_);
    if (!self->due_.empty()) self->watch(self->due_.begin()->first);
  });
}

/// Whether nothing was received for so long while a late call was open that the connection counts
/// as broken. The limit of one call may be shorter than a round trip, or than the time that earlier
/// calls need on a slow line.
bool CallOutbound::shows_silence(const Call& late, Instant now) {
  constexpr Duration kSilenceMin = std::chrono::seconds{1};
  if (!late.sent_at || !hello_) return false;
  const Instant heard_at = connection_->heard_at();
  if (!silent_since_ || *silent_since_ < heard_at)
    silent_since_ = std::max(*late.sent_at, heard_at);
  return kSilenceMin + multiplied(kCallTimePerByte, open_bytes_) <= now - *silent_since_;
}

void CallOutbound::on_due() {
  const Instant now = runtime_->now();
  if (hello_due_ <= now) {
    fail({.code = Errc::deadline, .detail = "no handshake in time"});
    return;
  }
  for (auto call = open_.upper_bound(last_sorted_); call != open_.end(); ++call)
    due_.emplace(call->second.due, call->first);
  last_sorted_ = last_number_;
  std::vector<Call> late;
  while (!due_.empty() && due_.begin()->first <= now)
    late.push_back(take(open_.find(due_.begin()->second)));
  const bool is_broken =
      std::ranges::any_of(late, [&](const Call& call) { return shows_silence(call, now); });
  for (Call& call : late) {
    call.done(proa::fail(Error{.code = Errc::deadline,
                               .outcome = call.sent_at ? Outcome::unknown : Outcome::not_executed,
                               .detail = "no answer from " + to_.value + " in time"}));
  }
  if (is_broken && hello_)
    fail({.code = Errc::peer_unreachable, .detail = "no data received since the request"});
}

CallClient::CallClient(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
                       ServerAddress to, CallOptions options)
    : outbound_(std::make_shared<CallOutbound>(std::move(runtime), std::move(streams),
                                               std::move(to), std::move(options))) {}

CallClient::~CallClient() { outbound_->cancel(); }

void CallClient::call(std::uint8_t kind, SharedBytes body, Duration limit, Done done) {
  outbound_->call(kind, std::move(body), limit, std::move(done));
}

std::optional<CallHello> CallClient::hello() const { return outbound_->hello(); }

}  // namespace proa
