#include "server/admin/cluster_bootstrap.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "server/admin/call_kinds.hpp"
#include "server/admin/identity.hpp"

namespace proa::server {
namespace {

SharedBytes body_of(const Configuration& configuration) {
  CallWriter writer;
  encode(configuration, writer);
  return writer.take();
}

Result<Configuration> configuration_in(const SharedBytes& body) {
  CallReader reader{body};
  Configuration configuration = decode_configuration(reader);
  PROA_TRY(reader.finish("a configuration"));
  return configuration;
}

std::string without_advice(const std::string& detail) {
  return detail.substr(0, detail.find("; "));
}

/// The member that has this server's name, but not its incarnation.
const Server* earlier_incarnation(const Configuration& configuration, std::string_view name) {
  const auto found = std::ranges::find(configuration.servers, name,
                                       [](const Server& server) { return name_of(server.id); });
  return found == configuration.servers.end() ? nullptr : &*found;
}

/// Why this server does not join the cluster of `member`, which answers for the server `listed`;
/// empty: it may. A wrong address in the list can lead to any cluster, which must not get this
/// server unless an operator has added it.
std::string misfit(const std::vector<ListedServer>& list, const ServerId& own,
                   const std::string& listed, const Membership& member) {
  if (member.configuration.is_member(own)) return {};
  if (name_of(member.id) != listed) {
    return member.id.value + ", a member of another cluster, answers at this address";
  }
  for (const Server& server : member.configuration.servers) {
    const std::string_view name = name_of(server.id);
    const auto known = std::ranges::find(list, name, &ListedServer::name);
    const bool fits =
        name == name_of(own) || known == list.end() || known->address == server.address;
    if (!fits) {
      return "is a member of a cluster where " + known->name + " has the address " +
             server.address.value + ", not " + known->address.value;
    }
  }
  return {};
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

/// Why the cluster cannot be bootstrapped with this peer; empty: it can.
std::string obstacle(const std::string& name, const Membership& peer, const std::string& own_list,
                     const std::optional<Configuration>& pending) {
  if (name_of(peer.id) != name) {
    return peer.id.value + " answers at this address; was it started with the wrong --name?";
  }
  if (peer.cluster != own_list && sorted(peer.cluster) == sorted(own_list))
    return "was started with the list in another order: " + peer.cluster;
  if (peer.cluster != own_list) return "was started with another list: " + peer.cluster;
  if (peer.kind == Membership::Kind::joining) return "waits to be added to a cluster";
  if (pending && !pending->is_member(peer.id)) {
    return "lost its data after the bootstrap began; stop all servers, empty their data "
           "directories and start them again";
  }
  const bool has_configuration = peer.kind == Membership::Kind::bootstrapping;
  if (has_configuration && peer.configuration != pending) {
    return "has data of an interrupted bootstrap; empty its data directory and start it again";
  }
  return {};
}

}  // namespace

ClusterBootstrap::ClusterBootstrap(std::shared_ptr<Runtime> runtime,
                                   std::shared_ptr<StreamLayer> streams,
                                   std::shared_ptr<BootstrapStore> store,
                                   ClusterBootstrapOptions options)
    : runtime_(std::move(runtime)),
      streams_(std::move(streams)),
      store_(std::move(store)),
      options_(std::move(options)),
      configuration_(options_.pending),
      leader_calls_(std::make_shared<LeaderCalls>(runtime_, streams_, options_.calls)) {
  PROA_ASSERT(!options_.cluster.empty());
}

std::string ClusterBootstrap::own_name() const { return std::string{name_of(options_.id)}; }

Membership ClusterBootstrap::membership() const {
  Membership own{.id = options_.id, .cluster = to_string(options_.cluster)};
  if (configuration_) {
    own.configuration = *configuration_;
    own.kind = is_done_ ? Membership::Kind::member : Membership::Kind::bootstrapping;
  }
  if (is_joining_) own.kind = Membership::Kind::joining;
  return own;
}

void ClusterBootstrap::start(CallServer& server, Done done) {
  done_ = std::move(done);
  const auto on = [&server, weak = weak_from_this()](CallKind kind, auto answer) {
    server.on(number_of(kind),
              [weak, answer](const CallHello&, const SharedBytes& body, CallRespond respond) {
                if (const auto self = weak.lock()) return respond(answer(*self, body));
                respond(refused(Errc::busy, "Raft is starting on this server; try again"));
              });
  };
  on(CallKind::membership, [](ClusterBootstrap& self, const SharedBytes&) -> Result<SharedBytes> {
    return encode(self.membership());
  });
  on(CallKind::bootstrap,
     [](ClusterBootstrap& self, const SharedBytes& body) -> Result<SharedBytes> {
       PROA_TRY(const Configuration configuration, configuration_in(body));
       PROA_TRY(self.accept_configuration(configuration));
       return SharedBytes{};
     });
  on(CallKind::bootstrap_done,
     [](ClusterBootstrap& self, const SharedBytes& body) -> Result<SharedBytes> {
       PROA_TRY(const Configuration configuration, configuration_in(body));
       if (self.configuration_ != configuration) {
         return refused(Errc::cannot_bootstrap,
                        self.own_name() + " has not persisted this configuration");
       }
       self.complete_bootstrap();
       return SharedBytes{};
     });
  for (const ListedServer& other : options_.cluster) {
    if (other.name == own_name()) continue;
    peers_.push_back({.server = other,
                      .client = std::make_unique<CallClient>(runtime_, streams_, other.address,
                                                             options_.calls)});
  }
  runtime_->loop().post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->request_memberships();
  });
}

void ClusterBootstrap::stop() {
  done_ = {};
  is_done_ = true;
  runtime_->cancel_timer(timer_);
  peers_.clear();
  leader_calls_.reset();
}

// ---- A round of requests ----

void ClusterBootstrap::request_memberships() {
  if (is_done_) return;
  unanswered_ = peers_.size();
  if (unanswered_ == 0) return on_all_memberships();
  for (std::size_t which = 0; which < peers_.size(); ++which) {
    peers_[which].membership.reset();
    peers_[which].client->call(number_of(CallKind::membership), {}, options_.call_limit,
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
  PROA_ASSERT(unanswered_ > 0);
  if (--unanswered_ == 0) on_all_memberships();
}

void ClusterBootstrap::on_all_memberships() {
  std::vector<const Peer*> members;
  std::string foreign;
  for (const Peer& peer : peers_) {
    if (!*peer.membership || (**peer.membership).kind != Membership::Kind::member) continue;
    const std::string why =
        misfit(options_.cluster, options_.id, peer.server.name, **peer.membership);
    if (!why.empty()) {
      foreign = peer.server.name + " (" + why + "). Correct the list of --cluster";
      continue;
    }
    if ((**peer.membership).configuration.is_member(options_.id))
      return on_existing_cluster(**peer.membership, peer.server.address);
    members.push_back(&peer);
  }
  if (!members.empty()) {
    // In turn, since one may be removed or cut off, and know no leader.
    const Peer& member = *members[(members.size() - 1 + refused_additions_) % members.size()];
    return on_existing_cluster(**member.membership, member.server.address);
  }
  if (!foreign.empty()) return retry_later(std::move(foreign));
  if (!is_first()) {
    return retry_later(first_name() + ", the first listed server, to bootstrap the cluster");
  }
  std::string missing = missing_servers();
  if (!missing.empty()) return retry_later(std::move(missing));
  if (!configuration_) {
    const Configuration configuration = first_configuration();
    if (auto valid = validate(configuration); !valid) return finish(fail(valid.error()));
    if (auto stored = store_->persist_configuration(configuration); !stored)
      return finish(fail(stored.error()));
    configuration_ = configuration;
  }
  send_configuration();
}

void ClusterBootstrap::retry_later(std::string waits_for) {
  if (is_done_) return;
  waits_for_ = std::move(waits_for);
  if (waits_for_ != logged_) options_.logger->log(LogLevel::info, "waiting for " + waits_for_);
  logged_ = waits_for_;
  timer_ = runtime_->start_timer(runtime_->now() + options_.pause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->request_memberships();
  });
}

void ClusterBootstrap::finish(Result<BootstrapResult> result) {
  if (std::exchange(is_done_, true)) return;
  waits_for_.clear();
  runtime_->loop().post([done = std::exchange(done_, {}), result = std::move(result)]() mutable {
    if (done) done(std::move(result));
  });
}

// ---- Joining an existing cluster ----

void ClusterBootstrap::on_existing_cluster(const Membership& member, const ServerAddress& address) {
  const bool is_member = member.configuration.is_member(options_.id);
  if (configuration_ && is_member) return complete_bootstrap();
  if (configuration_) {
    return finish(refused(Errc::invalid_config,
                          "the data directory of " + options_.id.value +
                              " is of an interrupted bootstrap, but " + member.id.value +
                              " is a member of another cluster; empty the data directory to join "
                              "that cluster"));
  }
  if (is_member)
    return finish(BootstrapResult{.joins = true, .configuration = member.configuration});
  is_joining_ = true;
  std::string waits_for = "the cluster to add " + options_.id.value;
  if (const Server* const earlier = earlier_incarnation(member.configuration, own_name())) {
    const std::string& id = earlier->id.value;
    waits_for += ". It still lists " + id + ", says " + member.id.value + ". If the data of " + id +
                 " is lost, run: proa member remove " + id + " && proa member add " +
                 options_.address.value;
  } else {
    request_addition(address);
  }
  retry_later(std::move(waits_for));
}

// As a nonvoter: a voter that still lacks the log would delay commits.
void ClusterBootstrap::request_addition(const ServerAddress& address) {
  if (addition_requested_) return;
  if (auto stored = store_->persist_joining(); !stored) return finish(fail(stored.error()));
  addition_requested_ = true;
  const Server own{.suffrage = Suffrage::nonvoter, .id = options_.id, .address = options_.address};
  leader_calls_->call(address,
                      {.kind = CallKind::add,
                       .body = CallWriter{}.u64(0).server(own).take(),
                       .limit = options_.call_limit},
                      [weak = weak_from_this(), address](const Result<SharedBytes>& answer) {
                        const auto self = weak.lock();
                        if (self == nullptr) return;
                        self->addition_requested_ = false;
                        if (answer) return;
                        ++self->refused_additions_;
                        self->options_.logger->log(
                            LogLevel::info, "the cluster has not added this server yet, asked at " +
                                                address.value + ": " + answer.error().detail);
                      });
}

// ---- Bootstrapping a new cluster ----

/// Their names, each with its obstacle. Empty: the cluster can be bootstrapped.
std::string ClusterBootstrap::missing_servers() const {
  const std::string own_list = to_string(options_.cluster);
  std::string missing;
  for (const Peer& peer : peers_) {
    const Result<Membership>& answer = *peer.membership;
    const std::string why = answer ? obstacle(peer.server.name, *answer, own_list, configuration_)
                                   : without_advice(answer.error().detail);
    if (why.empty()) continue;
    missing += (missing.empty() ? "" : ", ") + peer.server.name + " (" + why + ")";
  }
  return missing;
}

Configuration ClusterBootstrap::first_configuration() const {
  Configuration configuration;
  for (const ListedServer& listed : options_.cluster) {
    ServerId id = options_.id;
    for (const Peer& peer : peers_)
      if (peer.server.name == listed.name) id = (**peer.membership).id;
    configuration.servers.push_back(
        {.suffrage = Suffrage::voter, .id = std::move(id), .address = listed.address});
  }
  return configuration;
}

void ClusterBootstrap::send_configuration() {
  unanswered_ = peers_.size();
  if (unanswered_ == 0) return complete_bootstrap();
  for (std::size_t which = 0; which < peers_.size(); ++which) {
    peers_[which].confirmed = false;
    peers_[which].client->call(number_of(CallKind::bootstrap), body_of(*configuration_),
                               options_.call_limit,
                               [weak = weak_from_this(), which](const Result<SharedBytes>& answer) {
                                 const auto self = weak.lock();
                                 if (self != nullptr && !self->is_done_)
                                   self->on_configuration_answer(which, answer);
                               });
  }
}

Result<void> ClusterBootstrap::accept_configuration(const Configuration& configuration) {
  if (is_joining_) {
    return refused(Errc::cannot_bootstrap, own_name() + " waits to be added to another cluster");
  }
  if (configuration_ == configuration) return {};
  if (configuration_) {
    return refused(Errc::cannot_bootstrap, own_name() + " has persisted another configuration: " +
                                               to_string(*configuration_));
  }
  const bool fits = configuration.find(options_.id) != nullptr &&
                    configuration.servers.size() == options_.cluster.size();
  if (!fits) {
    return refused(Errc::cannot_bootstrap, "the configuration does not fit " + options_.id.value +
                                               ", which was started with the list " +
                                               to_string(options_.cluster));
  }
  PROA_TRY(validate(configuration));
  Result<void> stored = store_->persist_configuration(configuration);
  if (stored) configuration_ = configuration;
  if (!stored) finish(fail(stored.error()));  // the stores refuse another attempt
  return stored;
}

void ClusterBootstrap::on_configuration_answer(std::size_t which,
                                               const Result<SharedBytes>& answer) {
  Peer& peer = peers_[which];
  peer.confirmed = answer.has_value();
  if (!answer) refusal_ = peer.server.name + ": " + answer.error().detail;
  PROA_ASSERT(unanswered_ > 0);
  if (--unanswered_ > 0) return;
  if (!std::ranges::all_of(peers_, &Peer::confirmed)) return retry_later(refusal_);
  complete_bootstrap();
}

/// Every server has persisted the configuration, so Raft may start.
void ClusterBootstrap::complete_bootstrap() {
  if (is_done_) return;
  if (auto stored = store_->persist_done(); !stored) return finish(fail(stored.error()));
  const bool tells_peers = is_first();
  finish(BootstrapResult{.configuration = *configuration_});
  // A peer that misses this call learns it from its next request for memberships.
  for (std::size_t which = 0; tells_peers && which < peers_.size(); ++which) {
    peers_[which].client->call(number_of(CallKind::bootstrap_done), body_of(*configuration_),
                               options_.call_limit,
                               [self = shared_from_this()](const Result<SharedBytes>&) {});
  }
}

}  // namespace proa::server
