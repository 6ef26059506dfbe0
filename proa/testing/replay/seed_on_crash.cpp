#include "proa/testing/replay/seed_on_crash.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <string>
#include <string_view>

#include "proa/testing/replay/replay_options.hpp"

namespace proa::testing {
namespace {

constexpr std::array kSignals{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};

// Global, because a handler gets no arguments of ours.
std::array<struct sigaction, kSignals.size()> earlier_handlers = {};
std::string_view crash_command_line;  ///< with a blank before it
volatile std::uint64_t running_seed = 0;
volatile std::sig_atomic_t is_running = 0;

void print(std::string_view text) {
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
}

/// Takes no memory and no lock.
void on_crash(int number, siginfo_t* info, void* /*context*/) {
  if (is_running != 0) {
    is_running = 0;
    std::array<char, 20> digits = {};
    const char* const end =
        std::to_chars(digits.data(), digits.data() + digits.size(), +running_seed).ptr;
    print("  replay: PROA_SEED=");
    print({digits.data(), end});
    print(crash_command_line);
    print("\n");
  }
  const auto which =
      static_cast<std::size_t>(std::ranges::find(kSignals, number) - kSignals.begin());
  ::sigaction(number, &earlier_handlers[which], nullptr);
  if (info->si_code <= 0) std::raise(number);  // otherwise the instruction fails again
}

bool install_handlers() {
  static const auto* const kCommand = new std::string{replay_command(std::uint64_t{0})};
  crash_command_line = std::string_view{*kCommand}.substr(kCommand->find(' '));
  struct sigaction handler = {};
  handler.sa_sigaction = &on_crash;
  handler.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (std::size_t which = 0; which < kSignals.size(); ++which)
    ::sigaction(kSignals[which], &handler, &earlier_handlers[which]);
  return true;
}

}  // namespace

SeedOnCrash::SeedOnCrash(std::uint64_t seed) {
  [[maybe_unused]] static const bool kIsInstalled = install_handlers();
  running_seed = seed;
  is_running = 1;
}

SeedOnCrash::~SeedOnCrash() { is_running = 0; }

}  // namespace proa::testing
