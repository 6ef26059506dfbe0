// A lock service on three servers. Each of them takes commands from its standard input and prints
// the answers. It shows a state machine with a snapshot format of its own, time that is equal on
// all servers, and followers that send commands to the leader. Every command may be repeated, so a
// client that does not know the outcome asks again. A lock ends early if the clock of a leader
// jumps ahead, so the resource must check the token.
//
//   lock NAME OWNER SECONDS   takes a free lock, or keeps one's own for longer
//   unlock NAME OWNER [TOKEN] without the token, a delayed unlock can free a later lock
//   snapshot                  stores one now; Proa also does so by itself
#include <algorithm>
#include <iostream>
#include <map>
#include <proa/raft.hpp>
#include <sstream>
#include <utility>

struct Lock {
  std::string owner = {};
  std::uint64_t token = 0;  ///< grows with each owner: a resource refuses those with an older one
  std::int64_t ends = 0;    ///< its last second, since 1970
};

class LockService : public proa::Fsm {
 public:
  void apply(std::span<const proa::Committed> batch, proa::Responses& responses) override {
    for (std::size_t i = 0; i < batch.size(); ++i) {
      std::string answer = run(batch[i]);
      if (responses.wanted(i)) responses.set(i, std::move(answer));
    }
  }

  /// The format: `locks 1 COUNT`, then a line `NAME OWNER TOKEN ENDS` for each lock.
  proa::Result<std::unique_ptr<Snapshot>> snapshot() override {
    struct Text : Snapshot {
      explicit Text(std::string all) : text(std::move(all)) {}
      bool is_copy() const override { return true; }
      proa::Result<void> write_to(proa::SnapshotSink& sink) override {
        return sink.write(proa::view_of(text));
      }
      std::string text;
    };
    std::ostringstream out;
    out << "locks 1 " << locks_.size() << "\n";
    for (const auto& [name, lock] : locks_)
      out << name << " " << lock.owner << " " << lock.token << " " << lock.ends << "\n";
    return std::make_unique<Text>(out.str());
  }

  proa::Result<void> restore(proa::ByteSource& source) override {
    constexpr std::size_t kBytesMax = std::size_t{1} << 30;
    PROA_TRY(const auto bytes, proa::read_all(source, kBytesMax));
    std::istringstream in{std::string{proa::text_of(bytes)}};
    std::string magic;
    int format = 0;
    std::size_t count = 0;
    if (!(in >> magic >> format >> count) || magic != "locks" || format != 1)
      return proa::fail(proa::Errc::corrupt, "the snapshot does not begin with `locks 1`");
    std::map<std::string, Lock> locks;
    for (std::string name; locks.size() < count;) {
      Lock lock;
      if (!(in >> name >> lock.owner >> lock.token >> lock.ends) || locks.contains(name))
        return proa::fail(proa::Errc::corrupt, "lock " + std::to_string(locks.size() + 1) +
                                                   " of the snapshot is incomplete");
      locks[name] = lock;
    }
    locks_ = std::move(locks);
    return {};
  }

 private:
  std::string run(const proa::Committed& entry) {
    std::istringstream words{std::string{proa::text_of(entry.command)}};
    std::string action;
    std::string name;
    std::string owner;
    std::int64_t number = 0;  // seconds or token
    words >> action >> name >> owner >> std::ws;
    const bool has_number = words.good();
    words >> number;
    const bool locks = action == "lock" && number >= 1 && number <= 86400;
    if (owner.empty() || (!locks && action != "unlock"))
      return "write: lock NAME OWNER SECONDS (1 to 86400), or unlock NAME OWNER [TOKEN]";

    // The leader's time, which the entry brings to each server. A clock read here would differ.
    const std::int64_t now = entry.appended_at.unix_seconds;
    std::erase_if(locks_, [now](const auto& one) { return one.second.ends < now; });
    const auto found = locks_.find(name);
    if (found != locks_.end() && found->second.owner != owner)
      return name + " belongs to " + found->second.owner;
    if (!locks) {
      if (found != locks_.end() && has_number && std::cmp_not_equal(number, found->second.token))
        return name + " has another token";
      locks_.erase(name);
      return name + " is free";
    }
    if (found == locks_.end()) locks_[name] = {.owner = owner, .token = entry.index.value};
    Lock& lock = locks_[name];
    lock.ends = std::max(lock.ends, now + number);  // a delayed command must not shorten it
    return name + " is locked with token " + std::to_string(lock.token);
  }

  std::map<std::string, Lock> locks_ = {};
};

/// Such as `1h`. The state machine must not check it: commands in the log have to keep their
/// effect.
bool has_unit(const std::string& command) {
  std::istringstream words{command};
  std::string word;
  std::int64_t seconds = 0;
  return words >> word >> word >> word >> seconds && words >> word;
}

std::string answer(proa::Raft& raft, const std::string& line) {
  if (line == "snapshot") {
    const auto stored = raft.snapshot().get();
    return stored ? "stored up to entry " + proa::to_string(stored->last.index)
                  : proa::to_string(stored.error());
  }
  if (line.starts_with("lock ") && has_unit(line)) return "write the time as a number of seconds";
  const auto applied = raft.apply(proa::bytes_of(line)).within(std::chrono::seconds{15}).get();
  return applied ? std::any_cast<std::string>(applied->response) : proa::to_string(applied.error());
}

int main(int argc, char** argv) {
  auto options = proa::options_from(argc, argv);
  if (options) options->config.forward_to_leader = true;
  const auto raft = proa::open(std::move(options), std::make_shared<LockService>());
  if (!raft) return proa::report(raft.error());
  for (std::string line; std::getline(std::cin, line);)
    std::cout << answer(**raft, line) << std::endl;
}
