#include "cli/import/imports.hpp"

#include <memory>
#include <optional>
#include <utility>

#include "cli/import/file_load.hpp"
#include "cli/import/stream_follower.hpp"
#include "cli/terminal/output.hpp"
#include "kv/integer.hpp"

namespace proa::cli {
namespace {

using kv::imports::PresentKeys;

bool can_continue(const ImportState& state, ImportProgress::Phase phase) {
  return state.is_under_way() && state.problem.empty() && state.progress.phase == phase;
}

Result<void> begin_load(PieceSender& sender, const ImportState& state, PresentKeys present,
                        const FilePlan& plan, ImportProgress first) {
  PROA_TRY(check_may_begin(state, present));
  PROA_TRY(check_room(state, plan.memory_bytes(), present == PresentKeys::flush ? 0 : state.bytes));
  first.phase = ImportProgress::Phase::loading;
  return sender.begin(std::move(first), present);
}

/// The snapshot of an interrupted load is gone, and the cluster has nothing but its first keys.
PresentKeys present_keys_for(const ImportJob& job, const ImportState& state,
                             const SourceAddress& source) {
  const bool was_loading =
      can_continue(state, ImportProgress::Phase::loading) && state.progress.source == source.url();
  return was_loading ? PresentKeys::flush : job.present;
}

Result<void> warn_of_source(SourceLink& link, ImportDisplay& display) {
  constexpr std::int64_t kSmallBacklogBytes = std::int64_t{32} << 20;
  PROA_TRY(SourceInfo info, link.info());
  if (info["cluster_enabled"] == "1")
    display.warning("the source is a shard of a cluster, so only its own keys are imported");
  if (kv::parse_integer(info["repl_backlog_size"]).value_or(INT64_MAX) < kSmallBacklogBytes) {
    display.note(
        "to resume after a longer interruption, run at the source: CONFIG SET "
        "repl-backlog-size 256mb");
  }
  return {};
}

/// The time of the cluster must stand still before the source takes its snapshot. Otherwise a key
/// expires here although the source has renewed it. This deletes no key, and has no identity yet.
Result<void> stop_time(const ImportJob& job, const SourceAddress& source) {
  return job.sender.begin(
      {.phase = ImportProgress::Phase::loading, .is_of_server = true, .source = source.url()},
      job.present == PresentKeys::flush ? PresentKeys::keep : PresentKeys::refuse);
}

/// Lets the cluster take writes again if nothing has followed stop_time.
void end_unless_loading(const ImportJob& job) {
  const ImportProgress& progress = job.sender.committed();
  if (progress.phase != ImportProgress::Phase::loading || !progress.identity.empty()) return;
  if (!job.sender.is_idle() || !job.sender.end(ImportProgress::Phase::aborted))
    job.display.warning("the cluster may refuse writes until proa import --abort");
}

/// The receiver runs already, so that the buffer of the source does not grow meanwhile.
Result<void> load_snapshot(const ImportJob& job, const SourceAddress& source,
                           const SourcePosition& start, const ImportFile& snapshot) {
  PROA_TRY(const FilePlan plan, plan_file(snapshot, job.display));
  PROA_TRY(const ImportState state, job.sender.look());
  if (!state.is_under_way()) return import_refusal("the import was ended with proa import --abort");
  PROA_TRY(begin_load(job.sender, state, present_keys_for(job, state, source), plan,
                      {.is_of_server = true, .source = source.url(), .identity = start.id}));
  PROA_TRY(load_file(snapshot, plan, job.sender, job.display));
  ImportProgress progress = job.sender.committed();
  progress.phase = ImportProgress::Phase::following;
  progress.offset = start.offset;
  progress.database = plan.stream_database;
  PROA_TRY(job.sender.send_progress(std::move(progress)));
  return job.sender.flush();
}

/// Returns when the cluster has all that comes before the stream of the receiver.
Result<std::unique_ptr<StreamReceiver>> begin_stream(const ImportJob& job,
                                                     const SourceAddress& source) {
  PROA_TRY(ImportFile spool, ImportFile::temporary(job.spool, "the writes of " + source.url()));
  PROA_TRY(ImportFile snapshot,
           ImportFile::temporary(job.spool, "the snapshot of " + source.url()));
  PROA_TRY(SourceLink link, SourceLink::open(source));
  PROA_TRY(const ImportState state, job.sender.look());
  SourcePosition known;
  if (can_continue(state, ImportProgress::Phase::following)) {
    known = {.id = state.progress.identity, .offset = state.progress.offset};
  } else {
    PROA_TRY(check_may_begin(state, present_keys_for(job, state, source)));
    PROA_TRY(warn_of_source(link, job.display));
    if (!state.is_under_way()) PROA_TRY(stop_time(job, source));
  }
  PROA_TRY(const SyncStart start, link.sync(known));
  if (start.is_full && !known.id.empty() && job.present != PresentKeys::flush)
    return needs_full_sync(source.url());
  if (start.is_full) PROA_TRY(link.receive_snapshot(snapshot, job.display));
  auto receiver = std::make_unique<StreamReceiver>(StreamReceiver::Parts{
      source, std::move(link), start.position, std::move(spool), job.patience});
  if (!start.is_full) job.display.note("resuming at offset " + grouped(known.offset));
  PROA_TRY(start.is_full ? load_snapshot(job, source, start.position, snapshot)
                         : take_over_stream(job.sender, source, start));
  return receiver;
}

}  // namespace

Result<void> import_file(const ImportJob& job, const ImportFile& file, const FilePlan& plan) {
  PROA_TRY(const ImportState state, job.sender.look());
  const ImportProgress& last = state.progress;
  // The keys that --merge has kept are still there, so --flush cannot continue such an import.
  const std::string merging = plan.identity + "/merge";
  const bool is_same = last.identity == plan.identity ||
                       (last.identity == merging && job.present != PresentKeys::flush);
  if (can_continue(state, ImportProgress::Phase::loading) && is_same) {
    job.display.note("resuming after " + grouped(last.keys) + " keys");
    PROA_TRY(job.sender.send_progress(last));
    PROA_TRY(job.sender.flush());
  } else {
    PROA_TRY(begin_load(job.sender, state, job.present, plan,
                        {.source = file.name(),
                         .identity = job.present == PresentKeys::keep ? merging : plan.identity}));
  }
  PROA_TRY(load_file(file, plan, job.sender, job.display));
  return job.sender.end(ImportProgress::Phase::finished);
}

Result<void> follow_server(const ImportJob& job, const SourceAddress& source) {
  Result<std::unique_ptr<StreamReceiver>> begun = begin_stream(job, source);
  if (!begun) end_unless_loading(job);
  PROA_TRY(const auto receiver, std::move(begun));
  job.display.note("the cluster follows " + source.url() +
                   " and refuses other writes; switch over with: proa import --finish");
  StreamFollower follower{*receiver, job.sender, job.display};
  Result<void> stepped;
  while (stepped)
    stepped = follower.step();
  const std::optional<ImportProgress>& other = job.sender.overtaken_by();
  if (other && other->phase == ImportProgress::Phase::aborted)
    return import_refusal("the import was ended with proa import --abort");
  return other && other->phase == ImportProgress::Phase::finished ? Result<void>{} : stepped;
}

}  // namespace proa::cli
