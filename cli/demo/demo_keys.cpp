#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>

#include "cli/client/cluster_view.hpp"
#include "cli/demo/demo_load.hpp"
#include "cli/demo/demo_script.hpp"
#include "cli/demo/demo_signals.hpp"
#include "cli/terminal/output.hpp"

namespace proa::cli {
namespace {

constexpr const char* kKeys =
    "keys: [1-3] kill or restart a server   [p] pause or resume the leader   [l] load\n"
    "      [t] hand leadership over   [s] status   [q] quit";
constexpr int kReportMilliseconds = 1000;
constexpr Duration kLeaderWait = std::chrono::seconds{2};  // no key works meanwhile

/// Reads single keys from the terminal, without waiting for Enter.
class Keyboard {
 public:
  Keyboard() {
    ::tcgetattr(STDIN_FILENO, &before_);
    termios now = before_;
    now.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    ::tcsetattr(STDIN_FILENO, TCSANOW, &now);
  }
  ~Keyboard() { ::tcsetattr(STDIN_FILENO, TCSANOW, &before_); }
  Keyboard(const Keyboard&) = delete;
  Keyboard& operator=(const Keyboard&) = delete;

  /// std::nullopt: no key was pressed for a second. `q` at the end of the input.
  static std::optional<char> next() {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, kReportMilliseconds) <= 0) return {};
    char key = 'q';
    return ::read(STDIN_FILENO, &key, 1) == 1 ? key : 'q';
  }

 private:
  termios before_ = {};
};

/// Threads: one.
class Keys {
 public:
  explicit Keys(DemoCluster& cluster) : cluster_(cluster) {}

  Exit run() {
    line(kKeys);
    const Keyboard keyboard;
    while (!demo_is_asked_to_end()) {
      const auto key = Keyboard::next();
      if (!key) {
        print_rate();
      } else if (*key == 'q') {
        return Exit::ok;
      } else {
        press(*key);
      }
    }
    return Exit::ok;
  }

 private:
  void press(char key) {
    const auto which = static_cast<std::size_t>(key - '1');
    if (key >= '1' && which < cluster_.size()) return kill_or_restart(which);
    if (key == 'l') return start_or_stop_load();
    if (key == 'p') return pause_or_resume();
    if (key == 't') return transfer();
    if (key == 's') return status();
    line(kKeys);
  }

  void kill_or_restart(std::size_t which) {
    if (cluster_.is_running(which)) {
      cluster_.kill(which);
      return line("SIGKILL " + cluster_.name(which));
    }
    const auto back = cluster_.restart(which);
    if (!back) {
      report(back.error());
      return;
    }
    line(cluster_.name(which) + " is back");
  }

  void start_or_stop_load() {
    if (load_ != nullptr) {
      load_->stop();
      line("load stopped after " + grouped(load_->acknowledged()) + " acknowledged writes");
      return load_.reset();
    }
    std::vector<std::string> addresses;
    for (std::size_t which = 0; which < cluster_.size(); ++which)
      addresses.push_back(cluster_.clients(which));
    load_ = std::make_unique<DemoLoad>(std::move(addresses), 16);
    printed_ = 0;
    line("clients write through each server");
  }

  void print_rate() {
    if (load_ == nullptr) return;
    const std::uint64_t now = load_->acknowledged();
    line(grouped(now - printed_) + " writes acknowledged in the last second");
    printed_ = now;
  }

  void pause_or_resume() {
    if (paused_) {
      cluster_.pause(*paused_, false);
      line(cluster_.name(*paused_) + " is resumed");
      return paused_.reset();
    }
    const auto leader = cluster_.leader(kLeaderWait);
    if (!leader) return line("there is no leader to pause");
    paused_ = *leader;
    cluster_.pause(*leader, true);
    line("SIGSTOP " + cluster_.name(*leader) + ", the leader; [p] again resumes it");
  }

  void transfer() {
    const auto answer =
        cluster_.admin().call_leader(server::CallKind::transfer, CallWriter{}.text("").take());
    if (!answer) {
      report(answer.error());
      return;
    }
    const auto leader = cluster_.leader(kLeaderWait);
    if (leader) line(cluster_.name(*leader) + " is the leader");
  }

  void status() {
    const auto view = look_at_cluster(cluster_.admin());
    if (view) print_status(*view);
  }

  DemoCluster& cluster_;
  std::unique_ptr<DemoLoad> load_ = {};
  std::uint64_t printed_ = 0;
  std::optional<std::size_t> paused_ = {};
};

}  // namespace

Exit run_demo_keys(DemoCluster& cluster) { return Keys{cluster}.run(); }

}  // namespace proa::cli
