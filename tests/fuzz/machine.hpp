#pragma once

#include <chrono>
#include <cstdint>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "proa/node/bootstrap.hpp"
#include "proa/node/detail/fsms_test.hpp"
#include "proa/node/raft.hpp"
#include "proa/store/storage.hpp"
#include "proa/testing/sim/sim_file_system.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/transport/direct_transport.hpp"

// Simulated servers without the checks of SimCluster, which wrong inputs would violate.
namespace proa::fuzz {

inline constexpr const char* kDirectory = "/data";
inline constexpr std::uint64_t kEventsMax = 100'000;

template <class T>
void expect(const Result<T>& result) {
  if (!result) std::cerr << to_string(result.error()) << '\n';
  PROA_ASSERT(result);
}

/// The time and the network of all machines.
struct World {
  World() { scheduler.stop_after(kEventsMax); }

  /// Ends earlier once `is_done` returns true.
  void run_for(Duration time, Fn<bool()> is_done = [] { return false; }) {
    bool has_passed = false;
    const testing::EventId end = scheduler.after(time, 0, [&] { has_passed = true; });
    while (!has_passed && !is_done())
      PROA_ASSERT(scheduler.run_next());  // too many events: a server may be in an endless loop
    scheduler.cancel(end);
  }
  template <class T>
  Result<T> await(Future<T> future) {
    const auto outcome = std::make_shared<std::optional<Result<T>>>();
    std::move(future).then([outcome](Result<T> result) { outcome->emplace(std::move(result)); });
    run_for(std::chrono::seconds{5}, [&] { return outcome->has_value(); });
    return std::move(*outcome).value_or(fail(Errc::deadline, "no result"));
  }

  testing::Scheduler scheduler{1};
  std::shared_ptr<DirectNetwork> network =
      std::make_shared<DirectNetwork>(std::make_shared<ImmediateDelivery>());
};

/// One server and its disk.
class Machine {
 public:
  Machine(World& world, const Server& server) : world_(world), address_(server.address) {
    config_.local_id = server.id;
  }
  ~Machine() { stop(); }
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  const std::shared_ptr<FileSystem>& files() { return files_; }
  Config& config() { return config_; }  ///< of the next start
  Raft& raft() { return *raft_; }
  const std::string& state() const { return fsm_->text; }

  /// use(config, stores) for a stopped server.
  template <class Use>
  Result<void> with_stores(Use use) {
    PROA_TRY(const Storage storage, open());
    return use(config_, Stores{*storage.logs, *storage.stable, *storage.snapshots});
  }

  Result<void> start() {
    stop();
    PROA_TRY(const Storage storage, open());
    runtime_ =
        std::make_shared<testing::SimRuntime>(world_.scheduler, testing::SimRuntimeOptions{}, 1);
    fsm_ = std::make_shared<TextFsm>();
    const auto transport = std::make_shared<DirectTransport>(
        world_.network, runtime_, DirectTransportOptions{.address = address_});
    PROA_TRY(raft_, Raft::create(config_, fsm_, storage.logs, storage.stable, storage.snapshots,
                                 transport));
    return {};
  }
  /// Returns when the server has applied its log.
  Result<void> start_and_lead() {
    PROA_TRY(start());
    PROA_TRY(world_.await(raft_->wait_leader()));
    PROA_TRY(world_.await(raft_->barrier()));
    return {};
  }
  void stop() {
    raft_.reset();
    if (runtime_ != nullptr) std::exchange(runtime_, nullptr)->kill();
  }
  Result<Applied> apply(std::string_view command) {
    return world_.await(raft_->apply(SharedBytes::copy_of(command)));
  }

 private:
  Result<Storage> open() {
    return open_storage(files_, kDirectory,
                        {.log = {.segment_bytes = WalOptions::kSegmentBytesMin, .seed = ++opens_}});
  }

  World& world_;
  ServerAddress address_;
  Config config_;
  std::shared_ptr<FileSystem> files_ = std::make_shared<testing::SimFileSystem>(
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{.capacity_bytes = 8 << 20}, 1));
  std::uint64_t opens_ = 0;
  std::shared_ptr<testing::SimRuntime> runtime_;
  std::shared_ptr<TextFsm> fsm_;
  std::unique_ptr<Raft> raft_;
};

}  // namespace proa::fuzz
