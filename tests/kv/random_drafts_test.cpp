#include <gtest/gtest.h>

#include "kv/commands/command_table.hpp"
#include "kv/drafts/drafter.hpp"
#include "kv/keys/snapshot_format.hpp"
#include "kv/keys/table_digest.hpp"
#include "kv/test_entries.hpp"
#include "tests/kv/random_commands.hpp"

// Goal: a draft leaves nothing behind, and `apply` of its result does what the draft did. Method:
// a leader drafts random rounds, whose scripts run random commands and often exceed their time. Its
// state must be as before. Then it applies the results, as does a follower that never drafts. After
// each entry both must have the state that the draft had there.

namespace proa::kv {
namespace {

using namespace std::chrono_literals;

/// ARGV has commands, each after the number of its words.
constexpr std::string_view kCommandsScript = R"(
  local at = 1
  while ARGV[at] do
    redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
    at = at + ARGV[at] + 1
  end)";

// clang-format off
/// RandomCommands makes these seldom or never. A message takes as many milliseconds as it says.
constexpr auto kRareLines = std::to_array<std::string_view>({
    "setrange a 3000 x", "setrange a 2500 yy", "append a z", "setbit a 77 1", "setbit a 77 0",
    "setbit b 20001 1", "bitfield a incrby u16 4090 9 incrby u8 30000 1", "rename a b",
    "rename b a", "copy a b replace", "move a 1", "pexpire a 3000", "del a", "set c v px 1500",
    "hset h f 1 g 2", "hpexpire h 1000 fields 1 f", "xadd x * f v", "sadd s 1 2 3 4 5 6 7 8 9",
    "spop s 2", "spop s", "srandmember s", "swapdb 0 1", "swapdb 1 2", "flushdb", "publish c 2",
    "publish c 2", "publish c 2", "publish c 25"});
// clang-format on

struct DraftingServer {
  explicit DraftingServer(Fn<Instant()> clock = {})
      : scripts(databases, control, {.clock = std::move(clock)}) {}

  static std::string bytes_of(const DatabasesImage& image) {
    StringSink sink;
    EXPECT_TRUE(write_snapshot(image, sink));
    return sink.written + std::to_string(digest_of(image));
  }
  /// With what a snapshot lacks: the version that WATCH gives an absent key, and the deadlines.
  std::string state() const {
    std::string all = bytes_of(databases.image());
    for (std::size_t database = 0; database < 3; ++database) {
      const Table& table = databases[database];
      all += " " + std::to_string(table.version_of(KeyView{"absent"}, databases.now()));
      for (std::uint64_t rank = 0; rank < table.expiring(); ++rank)
        all += table.expiring_at(rank).name();
      if (const Record* const hash = table.due_hash(kClockMax)) all += hash->name();
    }
    return all;
  }
  void apply(const Committed& entry, Replies* replies) {
    Batch batch;
    ASSERT_TRUE(batch.decode(entry.command));
    runner.apply(batch, entry, replies);
  }

  Databases databases = {};
  EventCollector events = {};
  ScriptControl control = {};
  ScriptRunner scripts;
  BatchRunner runner{databases, events, scripts, {}};
  Drafter drafter{databases, scripts};
};

class RandomRounds final : KeptDrafts {
 public:
  RandomRounds(Group group, std::uint64_t seed)
      : group_(group), random_(seed), commands_(seed, now_) {
    leader_.control.subscriber_counts.with([&](auto& counts) {
      counts = std::make_shared<SubscriberCounts>([&](const Command&, Args args, ReplyWriter& to) {
        time_ = time_ + std::chrono::milliseconds{std::stoi(std::string{args[2]})};
        to.integer(0);
      });
    });
    run({batch_of_lines({"CONFIG SET busy-reply-threshold 1"})});
  }

  void run_one() {
    now_.milliseconds += random_.percent(2) ? 30'000'000'000 : 700;
    std::vector<SharedBytes> batches(random_.between(1, 4));
    for (SharedBytes& batch : batches)
      batch = random_batch();
    const std::string before = DraftingServer::bytes_of(leader_.databases.image());
    std::optional<DatabasesImage> image;
    if (random_.percent(20)) image = leader_.databases.image();
    run(batches);
    if (image) {
      ASSERT_TRUE(DraftingServer::bytes_of(*image) == before);
    }
  }

  std::size_t scripts = 0;
  std::size_t ended_scripts = 0;
  std::size_t cut_batches = 0;

 private:
  void replace(std::size_t position, SharedBytes command) override {
    KeptDrafts::replace(position, std::move(command));
    drafted_states_[position] = leader_.state();
  }

  void run(const std::vector<SharedBytes>& batches) {
    std::vector<Committed> round;
    for (const SharedBytes& batch : batches) {
      round.push_back({.index = {index_.value + 1 + round.size()},
                       .appended_at = wall_time(now_),
                       .command = batch});
    }
    const std::string before = leader_.state();
    const std::uint64_t bytes = leader_.databases.bytes();
    replaced.clear();
    end = round.size();
    leader_.drafter.draft(round, *this);
    ASSERT_TRUE(leader_.state() == before);
    ASSERT_EQ(leader_.databases.bytes(), bytes);
    if (random_.percent(10) && index_ != LogIndex{}) return;  // the leader drops the round
    for (std::size_t position = 0; position < end; ++position)
      apply(round[position], position);
  }

  void apply(Committed entry, std::size_t position) {
    const bool has_scripts = Batch::has_user(entry.command);
    if (has_scripts) entry.command = replaced.at(position);
    index_ = entry.index;
    Replies replies;
    leader_.apply(entry, &replies);
    follower_.apply(entry, nullptr);
    const std::string state = follower_.state();
    ASSERT_TRUE(leader_.state() == state);
    if (!has_scripts) return;
    ASSERT_TRUE(drafted_states_.at(position) == state);
    Batch batch;
    ASSERT_TRUE(batch.decode(entry.command));
    if (replies.end == Replies::End::done && replies.all.size() < batch.commands) ++cut_batches;
    for (std::size_t reply = 0; const Batch::Step& step : batch.steps) {
      if (step.context.is_of_script) continue;
      if (step.command->has(kInternal)) ++(replies.is_error(reply) ? ended_scripts : scripts);
      ++reply;
    }
  }

  Words random_command() {
    while (true) {
      Words words = random_.percent(1) ? commands_.filling(group_) : commands_.next(group_);
      if (random_.percent(30)) words = words_of(kRareLines[random_.below(kRareLines.size())]);
      const Command* const row =
          store_commands().find(std::vector<std::string_view>{words.begin(), words.end()});
      if (row != nullptr && row->run != nullptr && row->takes(words.size())) return words;
    }
  }

  Words random_script() {
    Words script{"EVAL", std::string{kCommandsScript}, "0"};
    for (std::uint64_t left = random_.below(8); left > 0; --left) {
      const Words words = random_command();
      script.push_back(std::to_string(words.size()));
      script.insert(script.end(), words.begin(), words.end());
    }
    return script;
  }

  SharedBytes random_batch() {
    std::vector<WatchedKey> watched;
    if (random_.percent(20))
      watched.push_back(
          {.key = "a", .version = leader_.databases[0].version_of(KeyView{"a"}, now_)});
    const bool has_scripts = random_.percent(70);
    BatchWriter writer{0, watched, has_scripts ? "default" : ""};
    for (std::uint64_t left = random_.between(1, 5); left > 0; --left) {
      const Words words = has_scripts && random_.percent(60) ? random_script() : random_command();
      const Context context{.database = random_.percent(80) ? std::uint8_t{0} : std::uint8_t{1},
                            .joins_next = left > 1 && random_.percent(30)};
      writer.add(context, std::vector<std::string_view>{words.begin(), words.end()});
    }
    return writer.take();
  }

  Group group_;
  Random random_;
  UnixTime now_ = TestStore::kStart;
  Instant time_ = {};
  LogIndex index_ = {};
  RandomCommands commands_;
  DraftingServer leader_{[this] { return time_; }};
  DraftingServer follower_;
  std::map<std::size_t, std::string> drafted_states_ = {};
};

TEST(RandomDrafts, LeaveNothingBehindAndDoWhatApplyDoes) {
  std::size_t cut_batches = 0;
  for (std::uint64_t seed = 0; seed <= std::to_underlying(Group::geo); ++seed) {
    RandomRounds rounds{static_cast<Group>(seed), seed};
    for (int round = 0; round < 150; ++round) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", round " + std::to_string(round));
      ASSERT_NO_FATAL_FAILURE(rounds.run_one());
    }
    EXPECT_GT(rounds.scripts, 100U);
    EXPECT_GT(rounds.ended_scripts, 10U);
    cut_batches += rounds.cut_batches;
  }
  EXPECT_GT(cut_batches, 0U);
}

// More keys are due than an entry removes, and that number depends on its commands.
TEST(ADraftOfACutBatch, RemovesAsManyExpiredKeysAsApply) {
  TestStore store;
  for (int key = 0; key < 100; ++key)
    store({"SET", std::to_string(key), "v", "PX", "1"});
  store.pass(1);
  const Words slow{"EVAL", "for i = 1, 1e7 do end return redis.call('dbsize')", "0"};
  const Replies replies = store.run({slow, slow, slow, slow, slow});
  ASSERT_EQ(replies.all.size(), 1U);
  EXPECT_EQ(shown(replies.bytes.text), "79");
  EXPECT_EQ(store("DBSIZE"), "79");
}

}  // namespace
}  // namespace proa::kv
