#include "server/replica/raft_replica.hpp"

#include <algorithm>
#include <any>
#include <utility>

#include "server/replica/fail_all.hpp"
#include "server/replica/reply_codec.hpp"

namespace proa::server {
namespace {

constexpr Duration kCatchUpLimit = std::chrono::seconds{1};

Result<kv::Reply> reply_of(Result<Applied> applied) {
  if (!applied) {
    Error why = std::move(applied).error();
    // A leader that takes no requests of followers. Clients cannot reach it from here.
    if (why.code == Errc::unsupported_by_leader && why.leader) why.code = Errc::peer_unreachable;
    return fail(std::move(why));
  }
  auto* const reply = std::any_cast<kv::Reply>(&applied->response);
  PROA_ASSERT(reply != nullptr);
  return std::move(*reply);
}

/// The writes of a batch that Raft has got. Their callbacks share it, and so need no allocation.
struct ProposedWrites {
  std::shared_ptr<MemoryBudget> memory = {};
  std::vector<std::pair<ReplyDone, MemoryBudget::Share>> writes = {};

  void end(std::size_t which, Result<Applied> applied) {
    auto& [done, share] = writes[which];
    if (memory != nullptr) memory->give_back(share);
    std::exchange(done, {})(reply_of(std::move(applied)));
  }
};

}  // namespace

void forward_writes(Config& config, std::shared_ptr<MemoryBudget> memory) {
  config.forward_to_leader = true;
  config.leader_wait = kLeaderWait;
  config.responses = std::make_shared<ReplyCodec>(std::move(memory));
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
}

void RaftReplica::on_raft_event() {
  const Term led = leads() ? status_.term : Term{};
  status_ = raft().status();
  if (parts_.memory != nullptr) set_view_of_memory(led);
  leader_->follow(leads() ? std::nullopt : status_.leader);
  expirer_->follow(leads());
}

/// `led`: the term in which this server led before the event.
void RaftReplica::set_view_of_memory(Term led) {
  using View = MemoryBudget::View;
  if (!leads()) return parts_.memory->set_view(status_.leader ? View::of_follower : View::complete);
  if (status_.term == led) return;
  parts_.memory->set_view(View::of_new_leader);
  auto on_applied = [weak = weak_from_this(), term = status_.term](const Result<LogIndex>&) {
    const auto self = weak.lock();
    if (self != nullptr && self->leads() && self->status_.term == term)
      self->parts_.memory->set_view(View::complete);
  };
  raft().wait_applied(status_.last_log.index).then(std::move(on_applied));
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
  raft()
      .read_index()
      .within(kCatchUpLimit)
      .then([then = std::move(then)](const Result<LogIndex>&) mutable { then(); });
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

/// False: the write is refused. The leader decides on forwarded writes. Those that may make much
/// from a short command count here too, since this server may lead before they leave.
bool RaftReplica::admit(Write& write, MemoryBudget::Share& share) {
  const bool is_forwarded = !leads() && status_.leader;
  if (parts_.memory == nullptr || (is_forwarded && write.need)) return true;
  const std::size_t bytes = write.command.size();
  auto taken = write.need ? parts_.memory->take(*write.need, bytes)
                          : parts_.memory->take(kv::decode_command(write.command).value(), bytes);
  if (taken && *taken) {
    share = **taken;
    return true;
  }
  Result<kv::Reply> reply = kv::Reply{kv::Refusal{kOutOfMemory}};
  if (!taken) reply = fail(std::move(taken).error());
  parts_.runtime->loop().post([done = std::move(write.done), reply = std::move(reply)]() mutable {
    done(std::move(reply));
  });
  return false;
}

void RaftReplica::write(std::vector<Write> batch) {
  if (!may_wait()) {
    return parts_.runtime->loop().post(
        [batch = std::move(batch), why = not_leader()]() mutable { fail_all(batch, why); });
  }
  const auto open = std::make_shared<ProposedWrites>(ProposedWrites{.memory = parts_.memory});
  open->writes.reserve(batch.size());
  std::vector<CommandWithExtensions> commands;
  commands.reserve(batch.size());
  for (Write& one : batch) {
    MemoryBudget::Share share;
    if (!admit(one, share)) continue;
    if (!leads()) forwarded_writes_ += one.requests;
    commands.push_back({.command = std::move(one.command), .client = one.client});
    open->writes.emplace_back(std::move(one.done), share);
  }
  std::size_t which = 0;
  for (Future<Applied>& applied : raft().apply_all(std::move(commands))) {
    applied.then([open, which](Result<Applied> result) { open->end(which, std::move(result)); });
    ++which;
  }
}

void RaftReplica::withdraw(std::uint64_t client) {
  // It fails only if Raft stops or is busy. The outcome of the writes is then unknown.
  raft().withdraw(client).then([](const Result<void>&) {});
}

Error RaftReplica::cause_of_delay() const {
  return leads() || status_.leader ? Replica::cause_of_delay() : not_leader();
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
