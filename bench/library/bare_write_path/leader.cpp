#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <thread>

#include "bench/library/bare_write_path/cluster.hpp"

namespace proa::bench {
namespace {

constexpr std::size_t kPacedRoundBytesMax = 3U << 20U;  // as in Proa

struct Follower {
  pid_t process = 0;
  Fd connection;
  std::uint64_t acknowledged = 0;
  std::size_t sent = 0;  ///< sent bytes of the message
  Nanoseconds cpu_time = {};
  bool reported = false;
};

class Leader {
 public:
  Leader(const std::string& directory, const Load& load)
      : load_(load), log_(directory + "/leader.log", load.is_direct) {
    for (std::size_t number = 0; number < kFollowers; ++number)
      start_follower(number, directory + "/follower" + std::to_string(number) + ".log");
  }

  RunResult measure(std::size_t commands);
  void stop();

 private:
  void start_follower(std::size_t number, const std::string& path);
  void send_to_all(Header header, std::size_t body_bytes);
  bool push(Follower& follower);
  void take_acknowledgements();
  Nanoseconds run_round(std::size_t commands);
  std::vector<Nanoseconds> run_rounds(std::size_t commands, Nanoseconds lasts);
  std::vector<Nanoseconds> run_paced(std::size_t per_second, Nanoseconds lasts);
  bool a_follower_has(std::uint64_t round) const {
    return std::any_of(followers_.begin(), followers_.end(),
                       [round](const Follower& f) { return f.acknowledged >= round; });
  }
  Nanoseconds cpu_time_of_all();

  Load load_;
  LogFile log_;
  std::array<Follower, kFollowers> followers_;
  Epoll epoll_;
  std::vector<std::byte> message_;
  std::uint64_t round_ = 0;
};

void Leader::start_follower(std::size_t number, const std::string& path) {
  Connection connection = loopback_connection();
  Follower& follower = followers_[number];
  follower.process = ::fork();
  require(follower.process >= 0, "start a process");
  if (follower.process == 0) {
    // Close the connections of the other followers in this process.
    for (Follower& other : followers_)
      other.connection = Fd{};
    {
      const Fd closed = std::move(connection.here);
    }
    run_follower(std::move(connection.there), path, load_);
  }
  follower.connection = std::move(connection.here);
  epoll_.add(follower.connection.get(), EPOLLIN);
}

/// True: the kernel has the whole message.
bool Leader::push(Follower& follower) {
  while (follower.sent < message_.size()) {
    const std::size_t taken =
        try_write(follower.connection.get(), std::span{message_}.subspan(follower.sent));
    if (taken == 0) return false;
    follower.sent += taken;
  }
  return true;
}

void Leader::send_to_all(Header header, std::size_t body_bytes) {
  header.bytes = static_cast<std::uint32_t>(body_bytes);
  header.round = round_;
  message_.resize(sizeof header + body_bytes);
  std::memcpy(message_.data(), &header, sizeof header);
  bool all = true;
  for (Follower& follower : followers_) {
    follower.sent = 0;
    all = push(follower) && all;
  }
  while (!all) {  // a follower's buffer is full
    for (const Follower& follower : followers_)
      epoll_.change(follower.connection.get(), EPOLLIN | EPOLLOUT);
    epoll_.wait();
    take_acknowledgements();
    all = true;
    for (Follower& follower : followers_)
      all = push(follower) && all;
    for (const Follower& follower : followers_)
      epoll_.change(follower.connection.get(), EPOLLIN);
  }
}

void Leader::take_acknowledgements() {
  for (Follower& follower : followers_) {
    Acknowledgement answer;
    const auto bytes = std::as_writable_bytes(std::span{&answer, 1});
    while (try_read(follower.connection.get(), bytes) == bytes.size()) {
      follower.acknowledged = answer.round;
      if (answer.is_report == 0) continue;
      follower.cpu_time = answer.cpu_time;
      follower.reported = true;
    }
  }
}

Nanoseconds Leader::run_round(std::size_t commands) {
  const Nanoseconds begun = now();
  ++round_;
  message_.resize(sizeof(Header) + commands * kCommandBytes, std::byte{'x'});
  const iovec body{message_.data() + sizeof(Header), message_.size() - sizeof(Header)};
  send_to_all({.kind = Header::Kind::round}, body.iov_len);
  log_.append_and_sync(std::span{&body, 1});
  while (!a_follower_has(round_)) {
    epoll_.wait();
    take_acknowledgements();
  }
  return now() - begun;
}

/// Returns the time of each round.
std::vector<Nanoseconds> Leader::run_rounds(std::size_t commands, Nanoseconds lasts) {
  std::vector<Nanoseconds> durations;
  const Nanoseconds begun = now();
  while (durations.empty() || now() < begun + lasts)
    durations.push_back(run_round(commands));
  return durations;
}

/// Returns the time of each command since it was due, so a stall counts for all that it delays.
std::vector<Nanoseconds> Leader::run_paced(std::size_t per_second, Nanoseconds lasts) {
  const Nanoseconds period =
      std::max(Nanoseconds{1}, Nanoseconds{1'000'000'000 / static_cast<std::int64_t>(per_second)});
  const std::size_t round_max = kPacedRoundBytesMax / (kCommandBytes + 1) + 1;
  std::vector<Nanoseconds> durations(static_cast<std::size_t>(lasts / period) + 1);
  Nanoseconds due = now();
  for (std::size_t done = 0; done < durations.size();) {
    std::this_thread::sleep_for(due - now());
    const auto waiting = static_cast<std::size_t>((now() - due) / period) + 1;
    const std::size_t end = std::min(done + std::min(waiting, round_max), durations.size());
    run_round(end - done);
    for (const Nanoseconds committed = now(); done < end; due += period)
      durations[done++] = committed - due;
  }
  return durations;
}

/// The processor time of the leader and the followers, after all earlier rounds are durable.
Nanoseconds Leader::cpu_time_of_all() {
  for (Follower& follower : followers_)
    follower.reported = false;
  send_to_all({.kind = Header::Kind::report}, 0);
  const auto all_reported = [this] {
    return std::all_of(followers_.begin(), followers_.end(),
                       [](const Follower& follower) { return follower.reported; });
  };
  while (!all_reported()) {
    epoll_.wait();
    take_acknowledgements();
  }
  Nanoseconds all = cpu_time();
  for (const Follower& follower : followers_)
    all += follower.cpu_time;
  return all;
}

RunResult Leader::measure(std::size_t commands) {
  using Seconds = std::chrono::duration<double>;
  const auto run = [&](double seconds) {
    const auto lasts = std::chrono::round<Nanoseconds>(Seconds{seconds});
    return load_.is_paced ? run_paced(commands, lasts) : run_rounds(commands, lasts);
  };
  run(load_.warm_up);
  const Nanoseconds cpu_before = cpu_time_of_all();
  const Nanoseconds begun = now();
  std::vector<Nanoseconds> durations = run(load_.seconds);
  const Seconds took = now() - begun;
  const Seconds cpu = cpu_time_of_all() - cpu_before;
  const std::size_t commits = durations.size() * (load_.is_paced ? 1 : commands);
  return {.commits = commits,
          .commits_per_second = static_cast<double>(commits) / took.count(),
          .cpu_us_per_commit = cpu.count() * 1e6 / static_cast<double>(commits),
          .permilles_us = permilles_of(std::move(durations))};
}

void Leader::stop() {
  send_to_all({.kind = Header::Kind::stop}, 0);
  for (const Follower& follower : followers_)
    require(::waitpid(follower.process, nullptr, 0) == follower.process, "wait for a process");
}

}  // namespace

void measure_runs(const std::string& directory, const Load& load,
                  const std::function<bool(const RunResult&)>& goes_on) {
  Leader leader(directory, load);
  for (const std::size_t commands : load.clients) {
    if (!goes_on(leader.measure(commands))) break;
  }
  leader.stop();
}

}  // namespace proa::bench
