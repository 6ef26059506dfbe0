#include "proa/driver/apply/fsm_call.hpp"

#include <string>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/wire/digest_entry.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa::driver {
namespace {

/// The commands of one call of apply.
class BatchCall final : public Responses {
 public:
  BatchCall(Fsm& fsm, const EntryView& entries, FsmAnswers& answers)
      : fsm_(fsm), first_(entries.first_index()), done_(fsm.durable_index()), answers_(answers) {
    commands_.reserve(entries.size());
  }

  bool is_stored(const Entry& entry) const { return entry.index <= done_; }

  /// A command that a caller waits for is new, so the state machine cannot have it.
  Result<void> skip(const Entry& entry) const {
    if (answers_.wanted.empty() || !answers_.wanted[entry.index.value - first_.value]) return {};
    return fail(
        Errc::corrupt,
        "a new command has index " + to_string(entry.index) +
            ", but the state machine has stored the entries up to " + to_string(done_) +
            ": its storage is of another or a longer log. To keep its data, call "
            "recover_cluster_with_nonce with it. Otherwise give the state machine a new storage");
  }

  void add(const Entry& entry) {
    commands_.push_back({.index = entry.index,
                         .term = entry.term,
                         .appended_at = entry.appended_at,
                         .command = entry.data,
                         .extensions = entry.extensions});
  }

  void flush() {
    if (commands_.empty()) return;
    fsm_.apply(commands_, *this);
    commands_.clear();
  }

  /// A state machine that has stored later entries cannot give the digest of this one.
  void note_digest(const Entry& entry) {
    const std::optional<StateDigest> digest = wire::digest_in(entry);
    if (!digest || is_stored(entry)) return;
    if (answers_.digests == nullptr) answers_.digests = std::make_unique<DigestWork>();
    DigestWork& work = *answers_.digests;
    if (digest->index != LogIndex{}) {
      work.agreed = digest;
      return;
    }
    flush();
    work.asked_at = entry.index;
    work.task = fsm_.digest();
  }

  bool wanted(std::size_t position) const override {
    return !answers_.wanted.empty() && answers_.wanted[offset(position)];
  }
  void set(std::size_t position, std::any response) override {
    if (wanted(position)) answers_.responses[offset(position)] = std::move(response);
  }

 private:
  std::size_t offset(std::size_t position) const {
    PROA_ASSERT(position < commands_.size());
    return commands_[position].index.value - first_.value;
  }

  Fsm& fsm_;
  const LogIndex first_;
  const LogIndex done_;
  FsmAnswers& answers_;
  std::vector<Committed> commands_;
};

Result<void> run(Fsm& fsm, const Entry& entry, BatchCall& call, LogIndex& last_change) {
  switch (entry.kind) {
    case EntryKind::command:
      last_change = entry.index;
      if (call.is_stored(entry)) return call.skip(entry);
      call.add(entry);
      return {};
    case EntryKind::noop:
      call.note_digest(entry);
      return {};
    case EntryKind::barrier:
    case EntryKind::add_peer_deprecated:
    case EntryKind::remove_peer_deprecated:
      return {};
    case EntryKind::configuration: {
      PROA_TRY(const Configuration configuration, wire::decode_configuration(entry.data));
      call.flush();
      last_change = entry.index;
      if (!call.is_stored(entry)) fsm.configuration_committed(entry.index, configuration);
      return {};
    }
  }
  return fail(Errc::unsupported_protocol,
              "entry " + to_string(entry.index) + " is of kind " + to_string(entry.kind) +
                  ", which this version does not know; a newer version wrote it: "
                  "install that version here too");
}

}  // namespace

Result<void> run(Fsm& fsm, const EntryView& entries, FsmAnswers& answers) {
  if (entries.empty()) return {};
  if (!answers.wanted.empty()) answers.responses.resize(answers.wanted.size());
  BatchCall call{fsm, entries, answers};
  for (const EntryRun& part : entries.runs()) {
    for (const Entry& entry : part.entries())
      PROA_TRY(run(fsm, entry, call, answers.last_change));
  }
  call.flush();
  return {};
}

}  // namespace proa::driver
