#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "proa/base/random.hpp"
#include "proa/core/test_support.hpp"

// A leader repairs random logs of a follower that keeps the rules of hashicorp/raft 1.8.

namespace proa::core::test {
namespace {

using Terms = std::vector<std::uint64_t>;  ///< of the leader's entries by their index; 0 at first

/// Fails the test where the real server would panic, or lose or apply what it must not.
struct GoServer {
  bool has_wal = false;  ///< raft-wal allows no gap in the log; raft-boltdb does
  std::uint64_t trailing = 0;
  MessageHeader header = {};  ///< empty before version 1.3.7
  std::map<std::uint64_t, std::uint64_t> log = {};
  LogPosition last_log = {};  ///< stays when a snapshot removes that entry
  LogPosition snapshot = {};
  std::uint64_t applied = 0;

  LogPosition last() const { return snapshot.index <= last_log.index ? last_log : snapshot; }

  AppendEntriesReply append(const Sent& request, LogIndex commit, const Terms& terms) {
    AppendEntriesReply reply{.term = request.term, .last_log = last().index, .header = header};
    reply.no_retry_backoff = !has(request.prev);
    reply.success = !reply.no_retry_backoff && store(request, terms);
    if (!reply.success) return reply;
    for (; applied < std::min(commit, last().index).value; ++applied) {
      const auto entry = log.find(applied + 1);
      EXPECT_TRUE(entry != log.end() && entry->second == terms.at(applied + 1))
          << "applies a missing or stale entry " << applied + 1;
    }
    return reply;
  }

  void install(LogPosition end, const Terms& terms) {
    if (header != MessageHeader{}) {  // otherwise the leader cannot know that it runs Go
      for (auto entry = log.upper_bound(end.index.value); entry != log.end(); ++entry)
        EXPECT_FALSE(matches(*entry, terms)) << "has the entries after the snapshot";
      EXPECT_LE(applied, end.index.value) << "goes back";
    }
    applied = end.index.value;
    snapshot = end;
    has_wal ? log.clear() : compact();
  }

  void take_snapshot(const Terms& terms) {
    snapshot = {.term = {terms.at(applied)}, .index = {applied}};
    compact();
  }

 private:
  static bool matches(const std::pair<const std::uint64_t, std::uint64_t>& entry,
                      const Terms& terms) {
    return entry.first < terms.size() && terms[entry.first] == entry.second;
  }

  bool has(LogPosition position) const {
    if (position.index == LogIndex{}) return true;
    if (position.index == last().index) return position == last();
    const auto entry = log.find(position.index.value);
    return entry != log.end() && entry->second == position.term.value;
  }

  bool store(const Sent& request, const Terms& terms) {
    std::uint64_t index = request.prev.index.value + 1;
    for (; index <= std::min(request.last, last_log.index).value; ++index) {
      const auto entry = log.find(index);
      if (entry == log.end()) return false;
      if (matches(*entry, terms)) continue;
      EXPECT_LT(applied, index) << "drops applied entries";
      log.erase(entry, log.end());
      break;
    }
    if (request.last.value < index) return true;
    if (has_wal && !log.empty() && log.rbegin()->first + 1 != index) return false;
    for (; index <= request.last.value; ++index)
      log[index] = terms.at(index);
    last_log = {.term = {terms.at(request.last.value)}, .index = request.last};
    return true;
  }

  void compact() {
    if (last_log.index.value <= trailing) return;
    const std::uint64_t until = std::min(snapshot.index.value, last_log.index.value - trailing);
    log.erase(log.begin(), log.upper_bound(until));
  }
};

/// `a` leads term 4, `b` runs hashicorp/raft, and `c` acknowledges everything at once.
class Repair {
 public:
  explicit Repair(std::uint64_t seed) : random_(seed), leader_(start()) {
    snapshot_leader();
    const std::vector<Sent> probes = elect(leader_);
    terms_.push_back(4);
    requests_.push_back({.sent = probes[0]});
    leader_.step(now_, acknowledged(c, probes[1]));
  }

  void step(bool has_faults) {
    now_ = now_ + 20ms;
    leader_.step(now_, acknowledged(c, {.term = {4}, .kind = SentKind::heartbeat}));
    leader_.step(now_, DeadlineReached{});
    terms_.resize(leader_.view().last_log.index.value + 1, 4);  // its no-ops
    if (random_.percent(has_faults ? 30 : 5)) propose();
    if (std::exchange(wants_snapshot_, false) || random_.percent(5)) snapshot_leader();
    if (random_.percent(5)) go_.take_snapshot(terms_);
    send();
    if (has_faults && random_.percent(8)) lose_connection();
    while (!requests_.empty() && (!has_faults || random_.percent(50)))
      leader_.step(now_, deliver());
  }
  std::uint64_t last() const { return terms_.size() - 1; }
  std::uint64_t applied() const { return go_.applied; }

 private:
  struct Request {
    Sent sent = {};
    LogIndex commit = {};
    bool is_snapshot = false;
  };

  /// Both have the same entries of terms 1 and 2 at first. Then `b` may have some of term 3.
  Consensus start() {
    terms_.resize(random_.between(2, 20), 1);
    terms_[0] = 0;
    terms_.resize(terms_.size() + random_.below(40), 2);
    const std::uint64_t shared = random_.percent(70) ? last() : random_.between(1, last());
    const std::uint64_t end = shared + (random_.percent(70) ? random_.below(30) : 0);
    go_ = {.has_wal = random_.percent(50), .trailing = random_.below(20)};
    if (random_.percent(70)) go_.header.server = b;
    for (std::uint64_t index = 1; index <= end; ++index)
      go_.log[index] = index <= shared ? terms_[index] : 3;
    go_.last_log = {.term = {go_.log[end]}, .index = {end}};
    go_.applied = random_.between(1, shared);
    go_.take_snapshot(terms_);

    const LogIndex committed{random_.between(1, shared)};
    terms_.resize(terms_.size() + random_.below(30), terms_.back());
    Options options = options_for({});
    options.trailing_logs = random_.below(40);
    options.append_entries_max = request_entries_;
    const EntriesSummary log =
        entries_of({terms_.begin() + 1, terms_.end()}, {1}, {{voters({a, b, c}), {1}}});
    return {
        t0, options, {.hard_state = {.term = {3}}, .log = {.log = log, .commit_hint = committed}}};
  }

  void propose() {
    const auto count = static_cast<std::uint32_t>(random_.between(1, 10));
    leader_.step(now_, Proposed{.first = {terms_.size()}, .count = count});
    terms_.resize(terms_.size() + count, 4);
  }

  LogPosition position(LogIndex index) const {
    return {.term = {terms_.at(index.value)}, .index = index};
  }

  void snapshot_leader() {
    const LogPosition end = position(leader_.view().commit_index);
    send();  // the state machine gets the committed entries
    leader_.step(now_, SnapshotTaken{{.last = end, .configuration = {voters({a, b, c}), {1}}}});
  }

  void send() {
    const Effects effects = take_and_persist(leader_, now_);
    for (const SendEntries& entries : effects.entries_now) {
      const Sent all = carry_out(leader_, entries, now_);
      if (entries.to == c) {
        leader_.step(now_, acknowledged(c, all));
        continue;
      }
      for (Sent part = all;; part.prev = position(part.last)) {
        part.last = std::min(all.last, part.prev.index + request_entries_);
        requests_.push_back({.sent = part, .commit = entries.commit});
        if (part.last == all.last) break;
      }
    }
    for (const SendSnapshot& snapshot : effects.snapshots_now) {
      const Sent sent{
          .term = {4}, .last = leader_.view().snapshot.index, .generation = snapshot.generation};
      if (snapshot.end_min <= sent.last) {
        requests_.push_back({.sent = sent, .is_snapshot = true});
        continue;
      }
      leader_.step(now_, RequestFailed{.to = b, .what = sent});
      wants_snapshot_ = true;
    }
  }

  Input deliver() {
    const Request request = requests_.front();
    requests_.pop_front();
    if (!request.is_snapshot)
      return replied(b, go_.append(request.sent, request.commit, terms_), request.sent);
    go_.install(position(request.sent.last), terms_);
    return replied(b, InstallSnapshotReply{.term = {4}, .success = true}, request.sent);
  }

  /// `b` may still have got the first requests.
  void lose_connection() {
    const std::deque<Request> open = requests_;
    for (std::uint64_t count = random_.between(0, open.size()); count > 0; --count)
      deliver();
    requests_.clear();
    for (const Request& request : open)
      leader_.step(now_, RequestFailed{.to = b, .what = request.sent});
  }

  Random random_;
  const std::uint32_t request_entries_ = static_cast<std::uint32_t>(random_.between(1, 12));
  Terms terms_ = {};
  GoServer go_ = {};
  Consensus leader_;
  Instant now_ = late();
  std::deque<Request> requests_ = {};
  bool wants_snapshot_ = false;
};

TEST(GoFollowerModel, AppliesTheEntriesOfTheLeaderAndNoOthers) {
  for (std::uint64_t seed = 1; seed <= 2000 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Repair repair{seed};
    for (int step = 0; step < 200; ++step)
      repair.step(true);
    const std::uint64_t goal = repair.last();
    for (int step = 0; step < 5000 && repair.applied() < goal; ++step)
      repair.step(false);
    EXPECT_GE(repair.applied(), goal);
  }
}

}  // namespace
}  // namespace proa::core::test
