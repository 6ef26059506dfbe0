#include "proa/runtime/tls/tls_gate.hpp"

#include <array>
#include <tuple>
#include <utility>

#include "proa/transport/calls/call_codec.hpp"
#include "proa/wire/configuration_codec.hpp"

namespace proa::detail {
namespace {

/// A leader that removes itself needs its connections until the change is committed.
constexpr Duration kRemovedStaysFor = std::chrono::seconds{2};
constexpr Duration kAskPause = std::chrono::seconds{2};  ///< also the limit of an answer
/// Long enough to ask all others in turn. The removal may be committed meanwhile.
constexpr Duration kOlderCountsFor = std::chrono::seconds{20};
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 10;

}  // namespace

TlsGate::TlsGate(Runtime& runtime, TlsFilesWatch& files, Admission admission, Ask ask)
    : runtime_(runtime), files_(files), admission_(std::move(admission)), ask_(std::move(ask)) {}

TlsGate::~TlsGate() { runtime_.cancel_timer(end_timer_); }

void TlsGate::set_members(const ConfigurationAt& latest) {
  if (latest == admission_.members()) return;
  admission_.set_members(latest);
  changed_at_ = runtime_.now();
  end_others_after(kRemovedStaysFor);
}

bool TlsGate::admits(const CertifiedNames& names) {
  if (admission_.admits(names, own())) return true;
  ask_for_members();
  return false;
}

// ---- Open connections ----

void TlsGate::watch(TlsStream& stream) {
  std::erase_if(watched_, [](const Watched& at) { return !*at.is_alive; });
  watched_.push_back({.is_alive = stream.is_alive(), .stream = &stream});
}

void TlsGate::end_others_after(Duration time) {
  runtime_.cancel_timer(end_timer_);
  end_timer_ = runtime_.start_timer(runtime_.now() + time, [this] { end_others(); });
}

void TlsGate::end_others() {
  end_timer_ = {};
  admission_.forget_older();
  // A new server reads old configurations first, which may lack its leader.
  if (!admission_.is_member(own())) return;
  for (const Watched& at : watched_) {
    if (*at.is_alive && !admission_.admits(at.stream->other_side(), own()))
      at.stream->end("its certificate is for no member of the cluster");
  }
}

// ---- The members that another server knows ----

void TlsGate::answer(TlsStream& asker) const {
  const ConfigurationAt& members = admission_.members();
  const SharedBytes index = CallWriter{}.u64(members.index.value).take();
  const SharedBytes servers = wire::encode_configuration(members.configuration);
  // After a failure the other side asks again.
  std::ignore = asker.write_some(std::array<ByteView, 2>{index, servers});
}

void TlsGate::ask_for_members() {
  if (runtime_.now() < asks_again_at_) return;
  const std::vector<ServerAddress> others = admission_.others(own());
  if (others.empty()) return;
  asks_again_at_ = runtime_.now() + kAskPause;
  answering_.reset();
  answer_.clear();
  asked_last_ = others[asked_++ % others.size()];
  dialing_ = ask_(asked_last_, kAskPause, [this](Result<std::unique_ptr<TlsStream>> stream) {
    if (!stream || !(*stream)->is_for_members()) return;
    answering_ = *std::move(stream);
    read_answer();
  });
}

void TlsGate::read_answer() {
  std::array<std::byte, 4096> buffer = {};
  const Result<std::size_t> count = answering_->read_some(buffer);
  if (count && answer_.size() < kAnswerBytesMax) {
    answer_.append_range(std::span{buffer}.first(*count));
    return answering_->when_readable([this] { read_answer(); });
  }
  answering_.reset();
  if (answer_.size() < sizeof(std::uint64_t)) return;
  const LogIndex index{CallReader{ByteView{answer_}}.u64()};
  auto servers = wire::decode_configuration(ByteView{answer_}.subspan(sizeof(std::uint64_t)));
  if (servers) take({.configuration = *std::move(servers), .index = index});
}

void TlsGate::take(ConfigurationAt reported) {
  if (admission_.members().index < reported.index)
    return admission_.add_reported(std::move(reported));
  if (runtime_.now() < changed_at_ + kRemovedStaysFor) return;  // the change is on its way there
  admission_.add_older(asked_last_, std::move(reported.configuration));
  if (end_timer_ == TimerId{}) end_others_after(kOlderCountsFor);
}

}  // namespace proa::detail
