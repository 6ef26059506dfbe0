#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/detail/byte_order.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/node/bootstrap.hpp"
#include "proa/node/recover.hpp"
#include "proa/store/storage.hpp"
#include "tests/fuzz/machine.hpp"
#include "tests/fuzz/stored_files.hpp"

// A server starts from a data directory with valid checksums and wrong numbers. It may refuse the
// data or stop with an error, but it must not end the process, loop or take much memory.
// The first byte selects a Plan. The rest is a list of changes.

namespace proa::fuzz {
namespace {

constexpr std::size_t kChangesMax = 4;
const Server kVoter{.id = {"a"}, .address = {"a"}};
const Server kNonvoter{.id = {"b"}, .address = {"b"}};
const Configuration kAlone{.servers = {kVoter}};

enum class Plan : std::uint8_t { start, recover_first, add_nonvoter };
constexpr unsigned kPlans = 3;

/// Several terms, configurations, snapshots and segments, and a log that was compacted and cut.
StoredFiles intact_files() {
  World world;
  Machine machine{world, kVoter};
  machine.config().trailing_logs = 24;
  expect(machine.with_stores([](const Config& config, const Stores& stores) {
    return bootstrap_cluster(config, stores, kAlone);
  }));
  for (int term = 0; term < 4; ++term) {
    expect(machine.start_and_lead());
    for (int command = 0; command < 6; ++command)
      expect(machine.apply("x"));
    expect(world.await(machine.raft().add_nonvoter(kNonvoter, {})));
    expect(world.await(machine.raft().remove_server(kNonvoter.id, {})));
    if (term == 3) {  // one batch with short entries
      const std::vector<SharedBytes> commands(80, SharedBytes::copy_of("y"));
      expect(world.await(std::move(machine.raft().apply_all(commands).back())));
    }
    if (term == 1 || term == 2) expect(world.await(machine.raft().snapshot()));
  }
  machine.stop();
  expect(machine.with_stores([](const Config&, const Stores& stores) -> Result<void> {
    PROA_TRY(const LogSummary summary, stores.logs.open());
    const LogIndex last = summary.log.entries.last;
    PROA_TRY(const EntryView entry, stores.logs.read({last, last}, SIZE_MAX));
    return stores.logs.write({.truncate_from = last, .entries = entry});
  }));
  return StoredFiles{*machine.files(), kDirectory};
}

/// One change takes 6 bytes: the part, the offset in it, the kind of change and a number.
void change(std::span<const std::span<std::byte>> parts, ByteReader& input) {
  const std::span<std::byte> part = parts[input.u8() % parts.size()];
  std::size_t offset = input.u16() % part.size();
  const unsigned kind = input.u8() % 4U;
  const std::uint64_t byte = input.u8();
  const std::uint64_t small = byte < 128 ? byte : byte - 256;  // may wrap around
  const auto bits = input.u8() % 64;
  if (kind != 0) offset -= offset % 4;
  const std::span<std::byte> number = part.subspan(offset).first(
      std::min<std::size_t>(part.size() - offset, kind == 0 ? 1 : sizeof(std::uint64_t)));
  const std::array values{small, small, from_little_endian(number) + small, small << bits};
  std::ranges::copy_n(little_endian(values.at(kind)).begin(), std::ssize(number), number.begin());
}

/// The new server gets a snapshot and the entries after it.
Result<void> add_nonvoter(World& world, Raft& leader) {
  Machine machine{world, kNonvoter};
  expect(machine.start());
  PROA_TRY(const LogIndex added, world.await(leader.add_nonvoter(kNonvoter, {})));
  PROA_TRY(world.await(machine.raft().wait_applied(added)));
  return {};
}

/// A server that acknowledges a command must have the same state after its next start.
Result<void> run(World& world, Machine& machine, Plan plan) {
  if (plan == Plan::recover_first) {
    PROA_TRY(machine.with_stores([](const Config& config, const Stores& stores) {
      TextFsm fsm;
      return recover_cluster_with_nonce(config, fsm, stores, kAlone, 1);
    }));
  }
  PROA_TRY(machine.start_and_lead());
  if (plan == Plan::add_nonvoter) PROA_TRY(add_nonvoter(world, machine.raft()));
  PROA_TRY(machine.apply("!"));
  const std::string state = machine.state();
  expect(machine.start_and_lead());
  PROA_ASSERT(machine.state() == state);
  PROA_TRY(world.await(machine.raft().snapshot()));
  return {};
}

void test(ByteView bytes) {
  static const StoredFiles kIntact = intact_files();
  StoredFiles stored = kIntact;
  const std::vector<std::span<std::byte>> parts = stored.parts();
  ByteReader input{bytes};
  const auto plan = static_cast<Plan>(input.u8() % kPlans);
  for (std::size_t count = 0; count < kChangesMax && !input.at_end(); ++count)
    change(parts, input);
  World world;
  Machine machine{world, kVoter};
  std::move(stored).write_to(*machine.files());
  (void)inspect_storage(machine.files(), kDirectory);
  const Result<void> done = run(world, machine, plan);
  if (bytes.size() <= 1) expect(done);  // nothing was changed
}

}  // namespace
}  // namespace proa::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  proa::fuzz::test(std::as_bytes(std::span{data, size}));
  return 0;
}
