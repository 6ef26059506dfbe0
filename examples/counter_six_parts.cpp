// The counter without proa::open: this program creates the six parts of a server. It
// reads numbers from standard input and prints the total after each, or the address of the leader.
#include <iostream>
#include <proa/raft.hpp>
#include <sstream>

/// The state is one number, and a command is a number to add.
struct Counter : proa::Fsm {
  void apply(std::span<const proa::Committed> batch, proa::Responses& responses) override {
    for (std::size_t i = 0; i < batch.size(); ++i) {
      total += proa::as_int64(batch[i].command).value_or(0);
      if (responses.wanted(i)) responses.set(i, total);
    }
  }

  /// Copies the total. write_to runs later on another thread, while apply changes `total`.
  proa::Result<std::unique_ptr<Snapshot>> snapshot() override {
    struct Copy : Snapshot {
      explicit Copy(std::int64_t value) : total(value) {}
      bool is_copy() const override { return true; }
      proa::Result<void> write_to(proa::SnapshotSink& sink) override {
        return sink.write(proa::bytes_of(total));
      }
      std::int64_t total;
    };
    return std::unique_ptr<Snapshot>{std::make_unique<Copy>(total)};
  }

  proa::Result<void> restore(proa::ByteSource& source) override {
    PROA_TRY(const auto bytes, proa::read_all(source, sizeof total));
    const auto stored = proa::as_int64(bytes);
    if (!stored) return proa::fail(proa::Errc::corrupt, "not a snapshot of a counter");
    total = *stored;
    return {};
  }

  std::int64_t total = 0;
};

proa::Result<std::unique_ptr<proa::Raft>> start(const proa::OpenOptions& options) {
  const proa::Config& config = options.config;
  const proa::Server* self = options.cluster.find(config.local_id);
  if (self == nullptr) return proa::fail(proa::Errc::invalid_config, "--name is not in --cluster");

  const std::string& address = self->address.value;
  const proa::TcpOptions tcp{.bind = options.bind.empty() ? address : options.bind,
                             .advertise = address};
  PROA_TRY(auto runtime, proa::make_runtime());
  PROA_TRY(auto transport, proa::tcp_transport(runtime, {.tcp = tcp,
                                                         .tls = options.tls,
                                                         .cluster = options.cluster,
                                                         .trust_network = options.trust_network}));
  PROA_TRY(const auto storage, proa::open_storage(options.directory));

  return proa::open_parts(options, {.config = config,
                                    .fsm = std::make_shared<Counter>(),
                                    .logs = storage.logs,
                                    .stable = storage.stable,
                                    .snapshots = storage.snapshots,
                                    .transport = transport});
}

int main(int argc, char** argv) {
  const auto options = proa::options_from(argc, argv);
  if (!options) return proa::report(options.error());
  const auto raft = start(*options);
  if (!raft) return proa::report(raft.error());

  for (std::string word; std::cin >> word;) {
    std::int64_t number = 0;
    if (std::istringstream text{word}; !(text >> number) || !text.eof()) {
      std::cout << word << " is no whole number" << std::endl;
      continue;
    }
    const auto added = (*raft)->apply(proa::bytes_of(number)).within(std::chrono::seconds{5}).get();
    if (added) {
      std::cout << std::any_cast<std::int64_t>(added->response) << std::endl;
    } else if (added.error().code == proa::Errc::not_leader && added.error().leader) {
      std::cout << "ask " << added.error().leader->address.value << std::endl;
    } else {
      std::cout << proa::to_string(added.error()) << std::endl;
    }
  }
  if (auto done = (*raft)->shutdown().get(); !done) return proa::report(done.error());
}
