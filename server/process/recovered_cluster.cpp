#include "server/process/recovered_cluster.hpp"

#include <algorithm>
#include <utility>

#include "proa/transport/calls/call_codec.hpp"
#include "server/admin/call_kinds.hpp"
#include "server/process/checked_file.hpp"

namespace proa::server {

const Server& first_recovered(const Configuration& members) {
  return *std::ranges::min_element(members.servers, {}, [](const Server& server) {
    return std::pair{server.suffrage, server.id};
  });
}

// The file has the identity of the cluster, then the id and the drawn identity of each caller.
Result<void> admit_recovered(FileSystem& files, const std::string& directory,
                             const Recovered& first, const Recovered& caller) {
  constexpr const char* kFile = "recovered-members";
  if (caller.cluster == first.cluster) return {};
  const std::uint64_t difference = caller.cluster.value ^ first.cluster.value;
  if (recovery_nonce(difference) != difference) {
    return refused(Errc::invalid_config,
                   first.id.value + " was not recovered with the same members");
  }
  PROA_TRY(const std::optional<SharedBytes> stored, load_checked_file(files, directory, kFile));
  CallReader earlier{stored ? stored->view() : ByteView{}};
  const bool is_of_this_recovery = earlier.u64() == first.cluster.value;
  CallWriter callers;
  callers.u64(first.cluster.value);
  while (is_of_this_recovery && !earlier.at_end()) {
    const Recovered known{.id = {earlier.text()}, .cluster = {earlier.u64()}};
    if (known.id == caller.id && known.cluster == caller.cluster) return {};
    if (known.id == caller.id) {
      return refused(Errc::invalid_config,
                     first.id.value + " belongs to another recovery, which has had its own " +
                         caller.id.value);
    }
    callers.text(known.id.value).u64(known.cluster.value);
  }
  callers.text(caller.id.value).u64(caller.cluster.value);
  return save_checked_file(files, directory, kFile, callers.take().view());
}

void RecoveredStart::start(Fn<void(ClusterId)> done) {
  done_ = std::move(done);
  ask();
}

void RecoveredStart::stop() {
  done_ = {};
  runtime_->cancel_timer(timer_);
  client_.reset();
}

void RecoveredStart::ask() {
  client_->call(number_of(CallKind::recovered), CallWriter{}.u64(own_.value).take(),
                std::chrono::seconds{3},
                [weak = weak_from_this()](const Result<SharedBytes>& answer) {
                  const auto self = weak.lock();
                  if (self != nullptr && self->done_) self->on_answer(answer);
                });
}

void RecoveredStart::on_answer(const Result<SharedBytes>& answer) {
  constexpr Duration kPause = std::chrono::milliseconds{250};
  CallReader reader{answer ? answer->view() : ByteView{}};
  if (const ClusterId cluster{reader.u64()}; cluster != ClusterId{}) {
    waits_for_.clear();
    return std::exchange(done_, {})(cluster);
  }
  const std::string why = answer ? "it names no cluster" : answer.error().detail;
  std::string waits_for = first_.value + ", the first server of the recovery (" +
                          why.substr(0, why.find("; ")) +
                          "). Start it, or stop all servers and recover each of them again";
  if (waits_for != waits_for_) logger_->log(LogLevel::info, "waiting for " + waits_for);
  waits_for_ = std::move(waits_for);
  timer_ = runtime_->start_timer(runtime_->now() + kPause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->ask();
  });
}

}  // namespace proa::server
