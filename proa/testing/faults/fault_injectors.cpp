#include "proa/testing/faults/fault_injectors.hpp"

namespace proa::testing {

namespace {

OperatorOptions draw_second_orders(Choices& random) {
  random.begin("orders");
  OperatorOptions orders;
  orders.works = random.percent(35);
  orders.pause_max = Duration{std::chrono::seconds{1}} * static_cast<int>(8 - random.below(7));
  return orders;
}

}  // namespace

FaultOptions draw_faults(Choices& random) {
  FaultOptions options;
  Choices network = random.apart("network faults");
  options.network = draw_network_faults(network);
  Choices clocks = random.apart("clock faults");
  options.clocks = draw_clock_faults(clocks);
  Choices meddling = random.apart("meddling");
  options.meddling = draw_untimely_calls(meddling);
  Choices load = random.apart("load faults");
  options.load = draw_load_faults(load);
  Choices second = random.apart("second operator");
  options.second_orders = draw_second_orders(second);
  Choices strays = random.apart("stray connections");
  options.strays = draw_strays(strays);
  Choices addresses = random.apart("wrong addresses");
  options.addresses = draw_wrong_addresses(addresses);
  Choices wipes = random.apart("wiped servers");
  options.wipes = draw_wipes(wipes);
  Choices blocked = random.apart("blocked work");
  options.blocked = draw_blocked_work(blocked);
  return options;
}

void restrict_to(Preset preset, FaultOptions& faults) {
  const bool has_bad_network = preset == Preset::flaky_network || preset == Preset::everything;
  if (!has_bad_network) {
    faults.network = {};
    faults.strays = {};
  }
  if (preset == Preset::everything) return;
  faults.addresses = {};
  faults.wipes = {};
  faults.blocked = {};
  faults.clocks = {};
  faults.meddling = {};
  faults.load = {};
  faults.second_orders.works = false;
}

FaultInjectors::FaultInjectors(SimCluster& cluster, const FaultOptions& options,
                               LoadFaults::Work work, const Choices& choices)
    : network_(cluster, options.network, choices.apart("network faults")),
      clocks_(cluster, options.clocks, choices.apart("clock faults")),
      untimely_calls_(cluster, options.meddling, choices.apart("meddler")),
      load_(cluster, options.load, std::move(work), choices.apart("load faults")),
      strays_(cluster, options.strays, choices.apart("stray connections")),
      addresses_(cluster, options.addresses, choices.apart("wrong addresses")),
      wipes_(cluster, options.wipes, choices.apart("wiped servers")),
      blocked_(cluster, options.blocked, choices.apart("blocked work")),
      second_operator_(cluster, options.second_orders, choices.apart("second operator")),
      all_{&network_, &clocks_,    &untimely_calls_, &load_,
           &strays_,  &addresses_, &wipes_,          &blocked_} {}

void FaultInjectors::start() {
  for (FaultInjector* injector : all_)
    injector->start();
  second_operator_.start();
}

void FaultInjectors::stop() {
  second_operator_.stop();
  for (FaultInjector* injector : all_)
    injector->stop();
}

void FaultInjectors::suspend_until(Instant until) {
  for (FaultInjector* injector : all_)
    injector->suspend_until(until);
}

void FaultInjectors::server_installs(std::size_t server) {
  for (FaultInjector* injector : all_)
    injector->server_installs(server);
}

void FaultInjectors::server_crashed(std::size_t server) {
  for (FaultInjector* injector : all_)
    injector->server_crashed(server);
  second_operator_.server_crashed(server);
}

std::size_t FaultInjectors::open_futures() const {
  std::size_t open = second_operator_.open_orders();
  for (const FaultInjector* injector : all_)
    open += injector->open_futures();
  return open;
}

std::string FaultInjectors::describe_open_futures() const {
  std::string text = second_operator_.describe_open_orders();
  for (const FaultInjector* injector : all_)
    text += injector->describe_open_futures();
  return text;
}

FaultCounters FaultInjectors::counters() const {
  return {.network = network_.counters(),
          .clocks = clocks_.counters(),
          .meddling = untimely_calls_.counters(),
          .load = load_.counters(),
          .second_orders = second_operator_.counters(),
          .strays = strays_.made(),
          .addresses = addresses_.counters(),
          .wipes = wipes_.counters(),
          .blocked = blocked_.counters()};
}

}  // namespace proa::testing
