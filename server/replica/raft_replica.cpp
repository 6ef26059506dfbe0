#include "server/replica/raft_replica.hpp"

#include <algorithm>
#include <utility>

#include "server/replica/fail_all.hpp"
#include "server/replica/reply_codec.hpp"

namespace proa::server {
namespace {

constexpr Duration kCheckPause = std::chrono::seconds{1};
constexpr Duration kCatchUpLimit = std::chrono::seconds{1};
constexpr std::size_t kBytesPerKey = 128;  ///< beside its name and value, about

}  // namespace

void forward_writes(Config& config) {
  config.forward_to_leader = true;
  config.leader_wait = kLeaderWait;
  config.responses = std::make_shared<ReplyCodec>();
}

std::shared_ptr<RaftReplica> RaftReplica::create(RaftReplicaParts parts) {
  const std::shared_ptr<RaftReplica> replica{new RaftReplica{std::move(parts)}};
  Fn<void()> start = [&replica] { replica->start(); };
  replica->parts_.runtime->run_on_loop(start);
  return replica;
}

RaftReplica::~RaftReplica() {
  Fn<void()> stop = [this] {
    events_ = {};
    expirer_.reset();
    leader_.reset();
    store_reads_.reset();
  };
  Runtime& runtime = *parts_.runtime;
  runtime.ended() ? stop() : runtime.run_on_loop(stop);
}

void RaftReplica::start() {
  const auto weak = weak_from_this();
  events_ = raft().observe_all([weak](const AnyEvent&) {
    if (const auto self = weak.lock()) self->on_raft_event();
  });
  auto on_lane = [weak, runtime = parts_.runtime](Fn<void()> task, StoreReads::Done done) {
    if (const auto self = weak.lock())
      return self->raft().read(ReadLevel::stale, std::move(task)).then(std::move(done));
    runtime->loop().post([done = std::move(done)]() mutable { done(fail(stopped_error())); });
  };
  store_reads_ = std::make_shared<StoreReads>(parts_.runtime, parts_.store, std::move(on_lane));
  leader_.emplace(parts_.runtime, parts_.calls);
  expirer_ = std::make_shared<Expirer>(parts_.runtime, raft(), parts_.store);
  on_raft_event();
  check_later();
}

void RaftReplica::on_raft_event() {
  status_ = raft().status();
  leader_->follow(leads() ? std::nullopt : status_.leader);
  expirer_->follow(leads());
}

/// Ends writes that wait in vain.
void RaftReplica::check_later() {
  Runtime& runtime = *parts_.runtime;
  runtime.start_timer(runtime.now() + kCheckPause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->check_proposed_writes();
    self->check_later();
  });
}

bool RaftReplica::is_removed() const {
  const Configuration& members = status_.latest_configuration.configuration;
  return !members.empty() && !members.is_member(parts_.self);
}

/// A removed server hears of no new leader.
bool RaftReplica::may_wait() const {
  return status_.role != Role::shutdown && (leads() || status_.leader || !is_removed());
}

Error RaftReplica::not_leader() const {
  if (status_.role == Role::shutdown) return stopped_error();
  if (is_removed()) {
    return {.code = Errc::not_leader,
            .outcome = Outcome::not_executed,
            .detail = "this server is not a member of the cluster; connect to another one"};
  }
  return {.code = Errc::not_leader,
          .outcome = Outcome::not_executed,
          .leader = status_.leader,
          .detail = status_.leader ? "this server is not the leader"
                                   : "no leader is known; a majority of the servers must run and "
                                     "reach each other"};
}

ReplicaStatus RaftReplica::status() const {
  const Status now = raft().status();
  const std::vector<Server>& servers = now.latest_configuration.configuration.servers;
  const Duration silence_max = raft().reloadable_config().heartbeat_timeout;
  const auto answers = [&](const PeerProgress& peer) {
    return peer.match_index > LogIndex{} && peer.last_contact_age <= silence_max;
  };
  return {.self = parts_.self,
          .role = now.role,
          .term = now.term,
          .leader = now.leader,
          .leader_client_address = now.leader_published,
          .commit_index = now.commit_index,
          .applied_index = now.applied_index,
          .servers = servers.size(),
          .keys = parts_.store->key_count(),
          .forwarded_writes = forwarded_writes_,
          .forwarded_reads = forwarded_reads_,
          .voters = static_cast<std::size_t>(
              std::ranges::count(servers, Suffrage::voter, &Server::suffrage)),
          .expiring_keys = parts_.store->expiring_key_count(),
          .expired_keys = parts_.store->expired_key_count(),
          .followers = static_cast<std::size_t>(std::ranges::count_if(now.peers, answers))};
}

/// Runs `then` when this server has applied what the leader has committed. It also runs it after
/// kCatchUpLimit or an error: the callers work without a leader, too.
void RaftReplica::catch_up(Fn<void()> then) {
  if (leads() || !status_.leader) return then();
  auto on_index = [weak = weak_from_this(), sent = sent_bytes_,
                   then = std::move(then)](const Result<LogIndex>& index) mutable {
    if (const auto self = weak.lock()) {
      if (index) self->count_applied(sent);
      if (!index && index.error().code == Errc::deadline) self->count_applied_later();
    }
    then();
  };
  raft().read_index().within(kCatchUpLimit).then(std::move(on_index));
}

/// Or a follower that always lags would count every write that it has ever forwarded.
void RaftReplica::count_applied_later() {
  if (std::exchange(counts_later_, true)) return;
  raft().read_index().then(
      [weak = weak_from_this(), sent = sent_bytes_](const Result<LogIndex>& index) {
        const auto self = weak.lock();
        if (self == nullptr) return;
        self->counts_later_ = false;
        if (index) self->count_applied(sent);
      });
}

void RaftReplica::count_applied(std::uint64_t sent) {
  applied_bytes_ = std::max(applied_bytes_, sent);
}

void RaftReplica::snapshot(Fn<void(Result<void>)> done) {
  catch_up([weak = weak_from_this(), done = std::move(done)]() mutable {
    const auto self = weak.lock();
    if (self == nullptr) return done(fail(stopped_error()));
    self->raft().snapshot().then([done = std::move(done)](Result<SnapshotMeta> stored) mutable {
      const bool has_everything =
          stored.has_value() || stored.error().code == Errc::nothing_new_to_snapshot;
      done(has_everything ? Result<void>{} : fail(std::move(stored).error()));
    });
  });
}

// ---- Writes ----

ReplyDone RaftReplica::after_catching_up(ReplyDone done) {
  return [weak = weak_from_this(), done = std::move(done)](Result<kv::Reply> reply) mutable {
    const auto self = weak.lock();
    if (self == nullptr || !reply) return done(std::move(reply));
    self->catch_up(
        [done = std::move(done), reply = std::move(reply)]() mutable { done(std::move(reply)); });
  };
}

void RaftReplica::write(std::vector<Write> batch) {
  if (proposed_writes_.is_stalled()) check_proposed_writes();
  if (!may_wait() || proposed_writes_.is_stalled()) {
    const Error why = may_wait() ? ProposedWrites::refusal() : not_leader();
    return parts_.runtime->loop().post(
        [batch = std::move(batch), why]() mutable { fail_all(batch, why); });
  }
  std::vector<CommandWithExtensions> commands;
  commands.reserve(batch.size());
  for (Write& one : batch) {
    if (!leads()) {
      forwarded_writes_ += one.requests;
      sent_bytes_ += one.command.size() + one.padding_bytes + one.requests * kBytesPerKey;
    }
    commands.push_back({.command = one.command, .client = one.client});
    if (one.catches_up) one.done = after_catching_up(std::move(one.done));
  }
  proposed_writes_.add(std::move(batch), raft().apply_all(std::move(commands)));
}

void RaftReplica::check_proposed_writes() {
  proposed_writes_.check(parts_.runtime->now(), raft().status());
}

// ---- Calls of followers ----

void RaftReplica::serve(CallServer& server) {
  Fn<void()> task = [&] {
    forwarded_bytes_ = server.open_bytes();
    server.on(kCallRead, [weak = weak_from_this()](const CallHello&, const SharedBytes& body,
                                                   CallRespond respond) {
      const auto self = weak.lock();
      if (self == nullptr) return respond(fail(stopped_error()));
      self->on_forwarded_read(body, std::move(respond));
    });
  };
  parts_.runtime->run_on_loop(task);
}

}  // namespace proa::server
