#include "proa/founding/cluster_bootstrap.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "proa/transport/net_options.hpp"

namespace proa::founding {
namespace {

constexpr Duration kWarnAfter = std::chrono::seconds{10};
/// A leader that still sends requests so long after it first took no call has not just crashed.
constexpr Duration kNoCallsFor = std::chrono::seconds{1};

std::string without_advice(const std::string& detail) {
  return detail.substr(0, detail.find("; "));
}

/// The servers of a list, in alphabetical order.
std::vector<std::string> sorted(const std::string& list) {
  std::vector<std::string> servers;
  std::istringstream text{list};
  for (std::string server; std::getline(text, server, ',');)
    servers.push_back(server);
  std::ranges::sort(servers);
  return servers;
}

/// As a server without these calls. A connection that breaks before the handshake looks the same.
bool takes_no_calls(const Result<Membership>& answer) {
  return !answer && answer.error().code == Errc::unsupported_protocol;
}

}  // namespace

/// A follower campaigns within two timeouts. A leader pauses between its attempts to connect.
Duration alone_wait(Duration election_timeout) {
  constexpr Duration kTimeoutMax = std::chrono::seconds{30};
  return 2 * std::min(election_timeout, kTimeoutMax) + NetOptions{}.redial_last;
}

ClusterBootstrap::ClusterBootstrap(std::shared_ptr<Runtime> runtime,
                                   std::shared_ptr<CallPort> calls,
                                   std::shared_ptr<BootstrapStore> store,
                                   ClusterBootstrapOptions options)
    : runtime_(std::move(runtime)),
      calls_(std::move(calls)),
      store_(std::move(store)),
      options_(std::move(options)),
      foundation_(options_.pending),
      is_joining_(!foundation_ && (options_.joins || options_.was_called)) {
  PROA_ASSERT(!options_.cluster.empty());
}

std::string_view ClusterBootstrap::listed_name(const ServerId& id) const {
  return has_incarnation() ? name_of(id) : id.value;
}

Membership ClusterBootstrap::membership() const {
  Membership own{
      .id = options_.id, .cluster = to_string(options_.cluster), .level = options_.level};
  if (foundation_) {
    own.configuration = foundation_->configuration;
    own.identity = foundation_->cluster;
    own.kind = is_founded_ ? Membership::Kind::member : Membership::Kind::bootstrapping;
  }
  if (is_joining_) own.kind = Membership::Kind::joining;
  return own;
}

void ClusterBootstrap::start(Done done) {
  done_ = std::move(done);
  started_at_ = runtime_->now();
  answer_calls();
  if (options_.joins && is_joining_) return;  // the first round follows a request of Raft
  for (const ListedServer& other : options_.cluster) {
    if (other.name == options_.name) continue;
    peers_.push_back(
        {.server = other,
         .client = has_incarnation()
                       ? calls_->connect(other.address)
                       : calls_->connect_to({.id = {other.name}, .address = other.address})});
  }
  start_round_at(started_at_);
}

void ClusterBootstrap::answer_calls() {
  const auto on = [this](std::uint8_t kind, auto answer) {
    calls_->on(kind, [weak = weak_from_this(), answer](const SharedBytes& body,
                                                       CallPort::Respond respond) {
      if (const auto self = weak.lock()) return respond(answer(*self, body));
      respond(refused(Errc::busy, "Raft is starting on this server; try again"));
    });
  };
  on(kMembershipCall, [](ClusterBootstrap& self, const SharedBytes&) -> Result<SharedBytes> {
    return encode(self.membership());
  });
  on(kBootstrapCall, [](ClusterBootstrap& self, const SharedBytes& body) -> Result<SharedBytes> {
    PROA_TRY(const Foundation foundation, decode_foundation(body));
    PROA_TRY(self.accept(foundation));
    return SharedBytes{};
  });
  on(kBootstrapDoneCall,
     [](ClusterBootstrap& self, const SharedBytes& body) -> Result<SharedBytes> {
       PROA_TRY(const Foundation foundation, decode_foundation(body));
       if (self.foundation_ != foundation) {
         return refused(Errc::cannot_bootstrap,
                        self.options_.name + " has not persisted this configuration");
       }
       self.complete_bootstrap();
       return SharedBytes{};
     });
}

void ClusterBootstrap::stop() {
  done_ = {};
  is_done_ = true;
  runtime_->cancel_timer(timer_);
  peers_.clear();
  options_.ask_to_join = {};
}

// ---- Requests of Raft ----

void ClusterBootstrap::on_request(Request&& request, Respond respond) {
  respond(fail(std::visit(
      [this](const auto& message) {
        if constexpr (requires { message.leader; }) {
          return refuse({.sender = message.leader, .leads = true}, message.header);
        } else {
          return refuse({.sender = message.candidate}, message.header);
        }
      },
      request)));
}

void ClusterBootstrap::on_snapshot(InstallSnapshotRequest&& request,
                                   std::shared_ptr<BytePipe> state, Respond respond) {
  Error why = refuse({.sender = request.leader, .leads = true}, request.header);
  state->stop(why);
  respond(fail(std::move(why)));
}

/// The request shows that a cluster exists, unless it is meant for another server.
Error ClusterBootstrap::refuse(const Caller& caller, const MessageHeader& header) {
  Error why = refusal(Errc::busy, options_.id.value + " has no data and is no member yet");
  const bool is_meant = header.server.value.empty() || listed_name(header.server) == options_.name;
  if (!is_meant || is_done_ || foundation_) return why;
  is_joining_ = true;
  called_at_ = runtime_->now();
  if (options_.joins && caller.leads && !header.cluster) {  // hashicorp/raft
    finish(std::optional<Foundation>{});
    return why;
  }
  const bool is_alone = options_.cluster.size() == 1 && !options_.joins;
  if (is_alone && !std::exchange(options_.was_called, true)) {
    if (auto stored = store_->persist_called(); !stored) finish(fail(stored.error()));
  }
  const bool is_first_caller = !std::exchange(caller_, caller).has_value();
  if (is_first_caller && unanswered_ == 0) start_round_at(runtime_->now());
  return why;
}

void ClusterBootstrap::ask_caller_too() {
  const Sender& sender = caller_->sender;
  const ListedServer server{.name = std::string{listed_name(sender.id)}, .address = sender.address};
  if (!peers_.empty() && peers_.back().has_called && peers_.back().server != server)
    peers_.pop_back();
  if (peers_.empty() || !peers_.back().has_called) {
    peers_.push_back({.server = server,
                      .client = calls_->connect_to({.id = sender.id, .address = sender.address}),
                      .has_called = true});
  }
  peers_.back().leads = caller_->leads;
}

// ---- A round of requests ----

void ClusterBootstrap::request_memberships() {
  if (is_done_) return;
  if (caller_) ask_caller_too();
  unanswered_ = peers_.size();
  if (unanswered_ == 0) return on_all_memberships();
  for (std::size_t which = 0; which < peers_.size(); ++which) {
    peers_[which].membership.reset();
    peers_[which].client->call(kMembershipCall, {}, options_.call_limit,
                               [weak = weak_from_this(), which](Result<SharedBytes> answer) {
                                 const auto self = weak.lock();
                                 if (self != nullptr && !self->is_done_)
                                   self->on_membership(which, std::move(answer));
                               });
  }
}

void ClusterBootstrap::on_membership(std::size_t which, Result<SharedBytes> answer) {
  if (answer) {
    peers_[which].membership = decode_membership(*answer);
  } else {
    peers_[which].membership = fail(std::move(answer).error());
  }
  Peer& peer = peers_[which];
  has_heard_member_ = has_heard_member_ || peer.membership->has_value();
  peer.takes_no_calls_since = takes_no_calls(*peer.membership)
                                  ? std::min(peer.takes_no_calls_since, runtime_->now())
                                  : Instant::never();
  PROA_ASSERT(unanswered_ > 0);
  if (--unanswered_ == 0) on_all_memberships();
}

void ClusterBootstrap::on_all_memberships() {
  std::vector<const Peer*> members;
  std::string foreign;
  for (const Peer& peer : peers_) {
    if (admits(peer))
      return foundation_ ? complete_bootstrap() : finish(std::optional<Foundation>{});
    if (!*peer.membership || (**peer.membership).kind != Membership::Kind::member) continue;
    if (const std::string why = misfit(peer); !why.empty()) {
      foreign = peer.server.name + " (" + why + "). Correct the list of --cluster";
      continue;
    }
    members.push_back(&peer);
  }
  if (!members.empty()) {
    // In turn, since one may be removed or cut off, and know no leader.
    return on_existing_cluster(
        *members[(members.size() - 1 + refused_additions_) % members.size()]);
  }
  if (!foreign.empty()) return retry_later(std::move(foreign));
  if (caller_ && options_.joins)
    return retry_later("an answer of " + caller_->sender.address.value);
  if (caller_ || options_.was_called) return retry_later(unknown_cluster(), LogLevel::warn);
  bootstrap_if_all_are_fresh();
}

/// Also logs a reason that lasts, as a warning.
void ClusterBootstrap::retry_later(std::string waits_for, LogLevel level) {
  if (is_done_) return;
  if (started_at_ + kWarnAfter <= runtime_->now() && !options_.joins) level = LogLevel::warn;
  if (waits_for != waits_for_ || logged_level_ < level) {
    logged_level_ = level;
    if (options_.logger->enabled(level)) options_.logger->log(level, "waiting for " + waits_for);
  }
  waits_for_ = std::move(waits_for);
  start_round_at(runtime_->now() + options_.pause);
}

void ClusterBootstrap::start_round_at(Instant due) {
  runtime_->cancel_timer(timer_);
  timer_ = runtime_->start_timer(due, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->request_memberships();
  });
}

void ClusterBootstrap::finish(Result<std::optional<Foundation>> result) {
  if (std::exchange(is_done_, true)) return;
  waits_for_.clear();
  runtime_->loop().post([weak = weak_from_this(), result = std::move(result)]() mutable {
    const auto self = weak.lock();
    if (self != nullptr && self->done_) std::exchange(self->done_, {})(std::move(result));
  });
}

// ---- Joining an existing cluster ----

/// Why this server does not join the cluster of a member; empty: it may. A wrong address in the
/// list can lead to any cluster, which must not get this server unless an operator has added it.
std::string ClusterBootstrap::misfit(const Peer& peer) const {
  const Membership& member = **peer.membership;
  if (peer.has_called || member.configuration.is_member(options_.id)) return {};
  if (listed_name(member.id) != peer.server.name)
    return member.id.value + ", a member of another cluster, answers at this address";
  for (const Server& server : member.configuration.servers) {
    const std::string_view name = listed_name(server.id);
    const auto known = std::ranges::find(options_.cluster, name, &ListedServer::name);
    if (name == options_.name || known == options_.cluster.end()) continue;
    if (known->address == server.address) continue;
    return "is a member of a cluster where " + known->name + " has the address " +
           server.address.value + ", not " + known->address.value;
  }
  return {};
}

/// Whether the answer of `peer` shows that this server may take part in its cluster.
bool ClusterBootstrap::admits(const Peer& peer) const {
  const Result<Membership>& answer = *peer.membership;
  if (!answer) {
    return options_.joins && peer.leads && !has_heard_member_ &&
           peer.takes_no_calls_since + kNoCallsFor <= called_at_;
  }
  const Server* const listed = answer->configuration.find(options_.id);
  if (answer->kind != Membership::Kind::member || listed == nullptr) return false;
  if (foundation_) return !are_different(foundation_->cluster, answer->identity);
  if (has_incarnation()) return true;
  return peer.leads && !answer->is_changing && listed->suffrage != Suffrage::voter;
}

void ClusterBootstrap::on_existing_cluster(const Peer& peer) {
  const Membership& member = **peer.membership;
  if (foundation_) {
    return finish(refused(Errc::invalid_config,
                          "the data directory of " + options_.id.value +
                              " is of an interrupted bootstrap, but " + member.id.value +
                              " is a member of another cluster; empty the data directory to join "
                              "that cluster"));
  }
  is_joining_ = true;
  const std::string waits_for = "the cluster to add " + options_.id.value;
  const auto earlier = std::ranges::find_if(member.configuration.servers, [&](const Server& one) {
    return listed_name(one.id) == options_.name &&
           (has_incarnation() || one.suffrage == Suffrage::voter);
  });
  if (earlier == member.configuration.servers.end()) {
    ask_to_join(peer.server.address);
    return retry_later(waits_for);
  }
  const std::string& id = earlier->id.value;
  const std::string replace =
      has_incarnation()
          ? "run: proa member remove " + id + " && proa member add " + options_.address.value
          : "call remove_server and then add_voter on the leader. Otherwise start this server "
            "with the directory that has its data";
  retry_later(waits_for + ". It still lists " + id + ", says " + member.id.value +
                  ". If the data of " + id + " is lost, " + replace,
              LogLevel::warn);
}

/// For a cluster that has sent a request, and of which no member answers.
std::string ClusterBootstrap::unknown_cluster() const {
  const std::string cluster =
      "the cluster that has called " + options_.name + ", which has no data";
  const bool is_asked = !peers_.empty() && peers_.back().has_called;
  if (is_asked && !has_incarnation() && takes_no_calls(*peers_.back().membership)) {
    return cluster + ". Its server at " + peers_.back().server.address.value +
           " cannot say whether it knows this one, as with hashicorp/raft or an earlier release. "
           "If this server is new, start it with --join";
  }
  return cluster + ". Start this server with the directory that has its data, or replace it. For " +
         "a new cluster, stop the servers of that one and empty this data directory";
}

void ClusterBootstrap::ask_to_join(const ServerAddress& member) {
  if (!options_.ask_to_join || std::exchange(addition_requested_, true)) return;
  const auto asked = options_.ask_to_join(
      member, [weak = weak_from_this(), member](const Result<SharedBytes>& answer) {
        const auto self = weak.lock();
        if (self == nullptr || self->is_done_) return;
        self->addition_requested_ = false;
        if (answer) return;
        ++self->refused_additions_;
        self->options_.logger->log(
            LogLevel::info, "the cluster has not added this server yet, asked at " + member.value +
                                ": " + answer.error().detail);
      });
  if (!asked) finish(fail(asked.error()));
}

// ---- Bootstrapping a new cluster ----

void ClusterBootstrap::bootstrap_if_all_are_fresh() {
  if (!is_first())
    return retry_later(first_name() + ", the first listed server, to bootstrap the cluster");
  std::string missing;
  for (const Peer& peer : peers_) {
    const std::string why = obstacle(peer);
    if (!why.empty())
      missing += (missing.empty() ? "" : ", ") + peer.server.name + " (" + why + ")";
  }
  if (!missing.empty()) return retry_later(std::move(missing));
  if (is_joining_) {
    return retry_later("the cluster that it has found to add " + options_.id.value +
                       ". For a new cluster, start this server again");
  }
  if (foundation_) return send_foundation();
  if (const Instant due = started_at_ + options_.alone_wait;
      peers_.empty() && runtime_->now() < due) {
    return start_round_at(due);
  }
  const Foundation foundation = first_foundation();
  if (auto valid = validate(foundation.configuration); !valid) return finish(fail(valid.error()));
  if (auto stored = store_->persist_pending(foundation); !stored)
    return finish(fail(stored.error()));
  foundation_ = foundation;
  send_foundation();
}

/// Why the cluster cannot be bootstrapped with this peer; empty: it can.
std::string ClusterBootstrap::obstacle(const Peer& peer) const {
  if (!*peer.membership) return without_advice(peer.membership->error().detail);
  const Membership& theirs = **peer.membership;
  const std::string own_list = to_string(options_.cluster);
  if (listed_name(theirs.id) != peer.server.name)
    return theirs.id.value + " answers at this address; was it started with the wrong --name?";
  if (theirs.cluster != own_list && sorted(theirs.cluster) == sorted(own_list))
    return "was started with the list in another order: " + theirs.cluster;
  if (theirs.cluster != own_list) return "was started with another list: " + theirs.cluster;
  if (theirs.kind == Membership::Kind::joining) return "waits to be added to a cluster";
  if (foundation_ && !foundation_->configuration.is_member(theirs.id)) {
    return "lost its data after the bootstrap began; stop all servers, empty their data "
           "directories and start them again";
  }
  const Foundation stored{.configuration = theirs.configuration, .cluster = theirs.identity};
  if (theirs.kind == Membership::Kind::bootstrapping && stored != foundation_)
    return "has data of an interrupted bootstrap; empty its data directory and start it again";
  return {};
}

Foundation ClusterBootstrap::first_foundation() const {
  Foundation foundation{.cluster = options_.new_cluster};
  std::uint64_t& level = foundation.configuration.level;
  level = options_.level;
  for (const Peer& peer : peers_)
    level = std::min(level, (**peer.membership).level);
  for (const ListedServer& listed : options_.cluster) {
    ServerId id = options_.id;
    for (const Peer& peer : peers_)
      if (peer.server.name == listed.name) id = (**peer.membership).id;
    foundation.configuration.servers.push_back(
        {.suffrage = listed.suffrage, .id = std::move(id), .address = listed.address});
  }
  return foundation;
}

void ClusterBootstrap::send_foundation() {
  unanswered_ = peers_.size();
  if (unanswered_ == 0) return complete_bootstrap();
  for (std::size_t which = 0; which < peers_.size(); ++which) {
    peers_[which].confirmed = false;
    peers_[which].client->call(kBootstrapCall, encode(*foundation_), options_.call_limit,
                               [weak = weak_from_this(), which](const Result<SharedBytes>& answer) {
                                 const auto self = weak.lock();
                                 if (self != nullptr && !self->is_done_)
                                   self->on_foundation_answer(which, answer);
                               });
  }
}

Result<void> ClusterBootstrap::accept(const Foundation& foundation) {
  if (foundation_ == foundation) return {};
  if (foundation_) {
    return refused(Errc::cannot_bootstrap, options_.name +
                                               " has persisted another configuration: " +
                                               proa::to_string(foundation_->configuration));
  }
  if (is_joining_ || is_done_)
    return refused(Errc::cannot_bootstrap, options_.name + " waits to be added to another cluster");
  const Configuration& configuration = foundation.configuration;
  const bool fits = configuration.find(options_.id) != nullptr &&
                    configuration.servers.size() == options_.cluster.size();
  if (!fits) {
    return refused(Errc::cannot_bootstrap, "the configuration does not fit " + options_.id.value +
                                               ", which was started with the list " +
                                               to_string(options_.cluster));
  }
  PROA_TRY(validate(configuration));
  Result<void> stored = store_->persist_pending(foundation);
  if (stored) foundation_ = foundation;
  if (!stored) finish(fail(stored.error()));  // the stores refuse another attempt
  return stored;
}

void ClusterBootstrap::on_foundation_answer(std::size_t which, const Result<SharedBytes>& answer) {
  Peer& peer = peers_[which];
  peer.confirmed = answer.has_value();
  if (!answer) refusal_ = peer.server.name + ": " + answer.error().detail;
  PROA_ASSERT(unanswered_ > 0);
  if (--unanswered_ > 0) return;
  if (!std::ranges::all_of(peers_, &Peer::confirmed)) return retry_later(refusal_);
  complete_bootstrap();
}

/// Every server has persisted the foundation, so Raft may start.
void ClusterBootstrap::complete_bootstrap() {
  if (is_done_) return;
  if (auto stored = store_->persist_done(); !stored) return finish(fail(stored.error()));
  is_founded_ = true;
  finish(foundation_);
  // A peer that misses this call learns it from its next request for memberships.
  for (std::size_t which = 0; is_first() && which < peers_.size(); ++which) {
    peers_[which].client->call(kBootstrapDoneCall, encode(*foundation_), options_.call_limit,
                               [self = shared_from_this()](const Result<SharedBytes>&) {});
  }
}

}  // namespace proa::founding
