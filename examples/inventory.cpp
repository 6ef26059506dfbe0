// The pieces of one article in stock, on three servers with TLS and metrics. Each server reads
// changes such as 10 and -3 from its input and prints what is left.
//
//   inventory HOST:PORT [the options of proa::options_from]     HOST:PORT answers GET /metrics
#include <prometheus/exposer.h>

#include <iostream>
#include <proa/prometheus/prometheus_sink.hpp>
#include <proa/raft.hpp>
#include <sstream>

/// A command is a number of pieces to add. If they are not there or do not fit, it does nothing.
/// The response is a text: the caller must learn whether it got the pieces.
struct Inventory : proa::ValueFsm<std::int64_t> {
  static constexpr std::int64_t kPiecesMax = 1'000'000;
  std::any apply_one(std::int64_t& pieces, const proa::Committed& entry) override {
    const std::int64_t change = proa::as_int64(entry.command).value_or(0);
    if (change < -pieces || kPiecesMax - pieces < change)
      return "refused: " + std::to_string(pieces) + " are in stock";
    return std::to_string(pieces += change);
  }
};

int main(int argc, char** argv) {
  auto options = proa::options_from(&argc, argv);  // leaves what it does not know
  if (!options) return proa::report(options.error());
  if (argc != 2 || argv[1] == std::string_view{"--help"}) {
    std::cout << "inventory HOST:PORT [options]\n" << proa::options_help();
    return 1;
  }
  const auto metrics = std::make_shared<proa::PrometheusSink>();
  options->config.metrics = metrics;
  options->config.logger = proa::make_logger().value();
  options->config.forward_to_leader = true;  // each server takes commands
  const auto raft = proa::open(std::move(options), std::make_shared<Inventory>());
  if (!raft) return proa::report(raft.error());
  prometheus::Exposer http{argv[1]};
  http.RegisterCollectable(metrics->collectable());

  for (std::string word; std::cin >> word;) {
    std::int64_t change = 0;
    if (std::istringstream text{word}; !(text >> change) || !text.eof()) {
      std::cout << word << " is no whole number" << std::endl;
      continue;
    }
    const auto left = (*raft)->apply(proa::bytes_of(change)).within(std::chrono::seconds{15}).get();
    if (!left) {
      std::cout << proa::to_string(left.error()) << std::endl;
    } else {
      std::cout << std::any_cast<std::string>(left->response) << std::endl;
    }
  }
}
