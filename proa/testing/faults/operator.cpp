#include "proa/testing/faults/operator.hpp"

#include <utility>

namespace proa::testing {
namespace {

constexpr std::uint32_t kOperatorTag = 0x5000000;
constexpr std::size_t kVotersMin = 3;

void count_result(Coverage& coverage, const Result<LogIndex>& change) {
  if (!change && change.error().code == Errc::configuration_changed) {
    coverage.happened(Sometimes::change_based_on_old_one);
  }
}

void count_result(Coverage& coverage, const Result<void>& transfer) {
  if (transfer) return coverage.happened(Sometimes::transfer_succeeded);
  coverage.happened(transfer.error().code == Errc::deadline ? Sometimes::transfer_timed_out
                                                            : Sometimes::transfer_refused);
}

}  // namespace

void Operator::start() {
  if (options_.works) order_later();
}

void Operator::order_later() {
  random_.begin("order");
  const Duration pause = random_.down_from(options_.pause_max);
  cluster_.scheduler().after(pause, kOperatorTag, [this] { order(); });
}

/// Sends most orders to the leader. Other servers must refuse them.
void Operator::order() {
  if (stopped_) return;
  random_.resume("order");
  const auto leader = cluster_.leader();
  const std::size_t at = leader && random_.percent(90) ? *leader : any_server();
  const bool is_about_leadership = random_.percent(30);
  const bool twice = random_.percent(20);
  for (int times = twice ? 2 : 1; times > 0 && cluster_.raft(at) != nullptr; --times)
    is_about_leadership ? transfer(at) : change(at);
  order_later();
}

void Operator::change(std::size_t at) {
  const ConfigurationAt seen = cluster_.raft(at)->status().latest_configuration;
  if (const auto lost = lost_member(seen.configuration)) return remove(at, *lost, seen.index);
  change_member(at, cluster_.server(any_server()));
}

/// An order that removes a vote names the configuration that it is based on. Otherwise two orders
/// at once could remove two votes.
void Operator::change_member(std::size_t at, const Server& server) {
  const ConfigurationAt seen = cluster_.raft(at)->status().latest_configuration;
  const LogIndex based_on = random_.percent(50) ? seen.index : LogIndex{};
  const bool first_choice = random_.percent(60);
  const bool may_lose_a_voter = seen.configuration.voters() > kVotersMin && seen.index > LogIndex{};
  if (seen.configuration.has_vote(server.id) && may_lose_a_voter) {
    if (first_choice) return remove(at, server.id, seen.index);
    return ask(at, {.kind = Change::Kind::demote_voter, .server = server, .based_on = seen.index});
  }
  const bool is_nonvoter =
      seen.configuration.is_member(server.id) && !seen.configuration.has_vote(server.id);
  if (is_nonvoter && !first_choice) return remove(at, server.id, seen.index);
  add(at, server, first_choice && can_vote(server), based_on);
}

void Operator::add(std::size_t at, const Server& server, bool as_voter, LogIndex based_on) {
  const Change::Kind kind = as_voter ? Change::Kind::add_voter : Change::Kind::add_nonvoter;
  ask(at, {.kind = kind, .server = server, .based_on = based_on});
}

void Operator::remove(std::size_t at, const ServerId& server, LogIndex based_on) {
  ask(at, {.kind = Change::Kind::remove_server, .server = {.id = server}, .based_on = based_on});
}

/// A member whose machine was replaced.
std::optional<ServerId> Operator::lost_member(const Configuration& configuration) const {
  for (const Server& member : configuration.servers) {
    if (!cluster_.number_of(member.id)) return member.id;
  }
  return std::nullopt;
}

bool Operator::can_vote(const Server& server) const {
  if (!options_.is_careful) return true;
  const auto number = cluster_.number_of(server.id);
  const ServerShadow& shadow = cluster_.invariants().shadow(*number);
  return !shadow.latest.empty() && shadow.log.last() > LogIndex{};
}

void Operator::transfer(std::size_t at) {
  std::optional<ServerId> to;
  if (random_.percent(50)) to = cluster_.server(any_server()).id;
  open_.follow({.at = at, .what = "leadership_transfer"},
               cluster_.raft(at)->leadership_transfer(std::move(to)),
               [this](const Result<void>& result) {
                 count_result(cluster_.invariants().coverage(), result);
                 ++(result ? counters_.transfers : counters_.refused);
               });
}

void Operator::ask(std::size_t at, const Change& change) {
  open_.change(at, change, [this, at, subject = change.server.id](const Result<LogIndex>& result) {
    count_result(cluster_.invariants().coverage(), result);
    if (result) return changed(at, subject);
    ++counters_.refused;
  });
}

void Operator::changed(std::size_t at, const ServerId& subject) {
  ++counters_.changes;
  const ConfigurationAt now = cluster_.raft(at)->status().latest_configuration;
  if (now.configuration.is_member(subject)) {
    counters_.re_added += removed_.erase(subject);
    return;
  }
  removed_.insert(subject);
  if (options_.regret_percent == 0 || stopped_) return;
  regrets_.begin("regret");
  if (!regrets_.percent(options_.regret_percent)) return;
  cluster_.scheduler().after({}, kOperatorTag, [this, at, subject] { add_again(at, subject); });
}

/// The server keeps its id and the content of its disk.
void Operator::add_again(std::size_t at, const ServerId& removed) {
  const auto number = cluster_.number_of(removed);
  if (!number || cluster_.raft(at) == nullptr) return;
  const Server& server = cluster_.server(*number);
  add(at, server, can_vote(server), {});
}

}  // namespace proa::testing
