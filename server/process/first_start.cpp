#include "server/process/first_start.hpp"

#include <utility>

#include "kv/limits.hpp"

namespace proa::server {

// The bootstrap lives on until it has told the other servers that it is done.
FirstStart::~FirstStart() {
  if (done_) stop();
}

Result<void> FirstStart::start(Done done) {
  done_ = std::move(done);
  const bool is_recovered = parts_.data->identity().bootstrap == BootstrapState::recovered;
  return is_recovered ? ask_for_identity() : bootstrap();
}

void FirstStart::stop() {
  done_ = {};
  requests_.reset();
  if (bootstrap_ != nullptr) bootstrap_->stop();
  if (recovered_ != nullptr) recovered_->stop();
}

std::string FirstStart::waits_for() const {
  if (bootstrap_ != nullptr) return bootstrap_->waits_for();
  return recovered_ != nullptr ? recovered_->waits_for() : std::string{};
}

Result<void> FirstStart::bootstrap() {
  const Identity& identity = parts_.data->identity();
  const Settings& settings = parts_.settings;
  const bool is_alone = settings.cluster.size() == 1 && settings.self() != nullptr;
  founding::ClusterBootstrapOptions options{
      .id = identity.id(),
      .name = identity.name,
      .address = parts_.port.calls()->local_address(),
      .cluster = settings.cluster,
      .level = kv::kLevel,
      .pending = parts_.data->pending(),
      .was_called = is_alone && (identity.bootstrap == BootstrapState::called ||
                                 identity.bootstrap == BootstrapState::joining),
      .alone_wait = founding::alone_wait(settings.election),
      .ask_to_join = std::bind_front(&FirstStart::ask_to_join, this),
      .logger = parts_.logger};
  bootstrap_ = std::make_shared<founding::ClusterBootstrap>(parts_.runtime, parts_.calls.port(),
                                                            parts_.data, std::move(options));
  bootstrap_->start([this](const Result<std::optional<founding::Foundation>>& result) {
    finish(result ? Result<void>{} : fail(result.error()));
  });
  if (!is_alone) return {};  // its list leads to its cluster
  requests_ = std::make_unique<NetTransport>(
      parts_.runtime, parts_.port.raft(),
      NetOptions{.local_id = identity.id(), .logger = parts_.logger});
  return requests_->start(*bootstrap_);
}

// As a nonvoter: a voter that still lacks the log would delay commits.
Result<void> FirstStart::ask_to_join(const ServerAddress& member, CallPeer::Done done) {
  PROA_TRY(parts_.data->persist(BootstrapState::joining));
  const Server own{.suffrage = Suffrage::nonvoter,
                   .id = parts_.data->identity().id(),
                   .address = parts_.port.calls()->local_address()};
  parts_.leader_calls->call(member,
                            {.kind = CallKind::add,
                             .body = CallWriter{}.u64(0).server(own).take(),
                             .limit = std::chrono::seconds{3}},
                            std::move(done));
  return {};
}

Result<void> FirstStart::ask_for_identity() {
  PROA_TRY(const Configuration members, parts_.data->members());
  PROA_TRY(validate(members));
  PROA_TRY(const ClusterId own, parts_.data->cluster());
  recovered_ = std::make_shared<RecoveredStart>(parts_.runtime, *parts_.calls.port(),
                                                first_recovered(members), own, parts_.logger);
  recovered_->start([this](ClusterId cluster) { finish(parts_.data->adopt_cluster(cluster)); });
  return {};
}

void FirstStart::finish(Result<void> result) {
  requests_.reset();
  std::exchange(done_, {})(std::move(result));
}

}  // namespace proa::server
