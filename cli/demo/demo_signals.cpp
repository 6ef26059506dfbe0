#include "cli/demo/demo_signals.hpp"

#include <atomic>
#include <csignal>
#include <initializer_list>

namespace proa::cli {
namespace {

std::atomic<bool>& asked() {
  static constinit std::atomic<bool> is_asked = false;
  return is_asked;
}

void ask_to_end(int number) {
  asked() = true;
  std::signal(number, SIG_DFL);
}

}  // namespace

void catch_signals_for_demo() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    const bool was_ignored = std::signal(number, ask_to_end) == SIG_IGN;  // as under nohup
    if (was_ignored) std::signal(number, SIG_IGN);
  }
}

bool demo_is_asked_to_end() { return asked(); }

}  // namespace proa::cli
