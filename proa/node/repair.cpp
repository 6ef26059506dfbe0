#include "proa/node/detail/repair.hpp"

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "proa/core/stored_state.hpp"
#include "proa/core/term_index.hpp"
#include "proa/driver/apply/open_snapshot.hpp"
#include "proa/driver/log/hard_state.hpp"
#include "proa/driver/turn/log.hpp"
#include "proa/model/damage_advice.hpp"
#include "proa/model/replaced_log.hpp"

namespace proa {
namespace {

/// What is left of a server's data.
struct Remains {
  HardState hard_state = {};
  std::optional<LogPosition> noted_end = {};
  std::optional<LogSummary> log = {};         ///< nothing: damaged or missing
  std::optional<SnapshotMeta> snapshot = {};  ///< the newest intact one
  std::vector<SnapshotMeta> damaged = {};     ///< the newer ones, newest first

  LogPosition snapshot_end() const { return snapshot ? snapshot->last : LogPosition{}; }
  bool keeps_log() const { return log && log->log.entries.first <= next(snapshot_end().index); }
};

Result<std::optional<LogSummary>> log_if_intact(const RaftParts& parts) {
  Result<LogSummary> log = parts.logs->open();
  Result<void> checked = log ? core::check(*log) : fail(log.error());
  if (checked) checked = driver::check_log(*parts.stable, *log);
  if (checked) return std::optional{*std::move(log)};
  if (checked.error().code == Errc::corrupt) return std::optional<LogSummary>{};
  return fail(std::move(checked).error());
}

Result<Remains> find_remains(const RaftParts& parts) {
  Remains remains;
  PROA_TRY(remains.hard_state, driver::load_hard_state(*parts.stable));
  PROA_TRY(remains.noted_end, driver::noted_log_end(*parts.stable));
  PROA_TRY(remains.log, log_if_intact(parts));
  PROA_TRY(parts.snapshots->open());
  PROA_TRY(const std::vector<std::string> unlisted, parts.snapshots->unlisted());
  for (const std::string& why : unlisted)
    if (why.ends_with(kIsNewerSnapshot)) return fail(Errc::unsupported_protocol, why);
  PROA_TRY(const std::vector<SnapshotMeta> stored, parts.snapshots->list());
  for (const SnapshotMeta& meta : stored) {
    Result<OpenSnapshot> opened = driver::open_snapshot(*parts.snapshots, meta.id);
    if (opened) {
      remains.snapshot = meta;
      break;
    }
    if (opened.error().code != Errc::corrupt) return fail(std::move(opened).error());
    remains.damaged.push_back(meta);
  }
  return remains;
}

/// The last entry that the server may have acknowledged. No entry has a later term than the stored
/// one.
LogPosition former_end(const Remains& remains) {
  const Term term = remains.hard_state.term;
  if (!remains.log) return remains.noted_end.value_or(LogPosition{term, kIndexUnknown});
  const EntriesSummary& log = remains.log->log;
  LogPosition end{.term = term, .index = log.entries.last};
  if (!log.entries.empty()) end = core::TermIndex{log}.last();
  if (remains.noted_end) return std::max(end, *remains.noted_end);
  if (remains.log->torn_up_to) return std::max(end, {term, *remains.log->torn_up_to});
  return end;
}

/// Whether the intact snapshot and the log have all that the server had.
Result<bool> is_complete(const Remains& remains, const StableStore& stable) {
  if (!remains.keeps_log()) return false;
  const auto is_beyond_log = [&](const SnapshotMeta& meta) {
    return is_unfinished(meta.last, remains.log->log);
  };
  if (std::ranges::any_of(remains.damaged, is_beyond_log)) return false;
  PROA_TRY(const auto loss, driver::loss_since_stop(stable, *remains.log, remains.snapshot));
  return !loss;
}

/// Faults that the other servers cannot make good.
bool is_beyond_repair(const Remains& remains, const Fsm& fsm, bool loads_itself) {
  // The log would be applied on top of a state that has a part of it.
  if (loads_itself && !remains.snapshot) return true;
  const EntriesSummary log = remains.log ? remains.log->log : EntriesSummary{};
  const bool has_lost_votes =
      !log.entries.empty() && remains.hard_state.term < core::TermIndex{log}.last().term;
  // Such a snapshot may be from a user's restore that no majority has.
  const auto was_restored = [&](const SnapshotMeta& meta) {
    return meta.last.index == fsm.durable_index() && is_unfinished(meta.last, log);
  };
  return has_lost_votes || std::ranges::any_of(remains.damaged, was_restored);
}

/// A new server has stored its leader's snapshot, and has not noted the members yet.
bool was_being_filled(const Remains& remains, const ServerId& self) {
  const bool has_no_entries = remains.log && remains.log->log.entries.last == LogIndex{};
  return has_no_entries && remains.hard_state.term != Term{} && !remains.damaged.empty() &&
         driver::has_other_voter(remains.damaged.front().configuration.configuration, self);
}

std::string without_advice(std::string detail) {
  detail.resize(
      std::min({detail.size(), detail.find(kDamageAdvice), detail.find(kLogIsEnoughAdvice)}));
  return detail;
}

/// The newest one comes last, since a store may keep only one.
Result<void> set_snapshots_aside(const RaftParts& parts, const Remains& remains,
                                 const Error& damage) {
  for (const SnapshotMeta& meta : remains.damaged | std::views::reverse) {
    Result<void> done = parts.snapshots->set_aside(meta.id);
    if (!done) return done.error().code == Errc::corrupt ? fail(damage) : done;
    driver::log(*parts.config.logger, LogLevel::warn,
                "snapshot " + meta.id + " is damaged and was set aside");
  }
  return {};
}

}  // namespace

Result<void> begin_repair(const RaftParts& parts, const Error& damage, bool loads_itself) {
  const Result<Remains> remains = find_remains(parts);
  if (!remains) return fail(remains.error().code == Errc::io_error ? remains.error() : damage);
  if (is_beyond_repair(*remains, *parts.fsm, loads_itself)) return fail(damage);
  PROA_TRY(const bool complete, is_complete(*remains, *parts.stable));
  PROA_TRY(const bool has_noted_voter, driver::has_other_voter(*parts.stable));
  const bool gets_help = has_noted_voter || was_being_filled(*remains, parts.config.local_id);
  const bool can_help = complete
                            ? !remains->snapshot && !remains->damaged.empty()
                            : gets_help && (remains->keeps_log() || parts.logs->can_set_aside());
  if (!can_help) return fail(damage);

  PROA_TRY(set_snapshots_aside(parts, *remains, damage));
  Logger& logger = *parts.config.logger;
  driver::log(logger, LogLevel::warn, "the data is damaged: " + without_advice(damage.detail));
  if (complete) {
    driver::log(logger, LogLevel::warn, "this server repairs itself from its log");
    return {};
  }
  PROA_TRY(driver::raise_repair_floor(*parts.stable, former_end(*remains)));
  if (remains->keeps_log()) return {};
  PROA_TRY(parts.logs->set_aside());
  driver::log(logger, LogLevel::warn,
              parts.logs->log_name() + " begins again; its former files, if any, were set aside");
  return {};
}

void warn_of_missing_entries(Logger& logger, const HardState& state, const LogSummary& log) {
  if (state.repair_floor) {
    driver::log(logger, LogLevel::warn,
                "this server repairs itself from the other servers, and does not campaign until it "
                "has its entries again; check its disk. If half of the voters or more are damaged, "
                "none may lead: then recover the cluster, or restore a backup");
  }
  if (!log.torn_up_to) return;
  const std::string end =
      *log.torn_up_to == kIndexUnknown ? "" : ", up to entry " + to_string(*log.torn_up_to) + ",";
  driver::log(logger, LogLevel::warn,
              "the last write to the log" + end +
                  " is incomplete and is left out. A crash has interrupted it, or the disk has "
                  "damaged it; this server votes as if it had that write");
}

}  // namespace proa
