// A log with every kind of batch, with footers and with recycled segments.
//
//     stored_log write DIRECTORY    makes it
//     stored_log check DIRECTORY    exits with 1 unless it holds all of its entries

#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "proa/runtime/posix_file_system.hpp"
#include "proa/store/wal.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

constexpr std::uint64_t kBatchEntries = 100;
constexpr std::uint64_t kRestart = 10'000;
constexpr IndexRange kLeft{.first = {kRestart + 51}, .last = {kRestart + 4150}};
constexpr std::uint64_t kFirstOfTerm3 = kRestart + 151;

std::string command_of(std::uint64_t index, std::uint64_t term) {
  return "command " + std::to_string(index) + " of term " + std::to_string(term);
}

EntryView batch_from(std::uint64_t first, std::uint64_t term) {
  std::vector<NewEntry> entries;
  for (std::uint64_t index = first; index < first + kBatchEntries; ++index) {
    entries.push_back(
        {.index = {index}, .term = {term}, .data = SharedBytes::copy_of(command_of(index, term))});
  }
  return EntryView{wire::encode_block(entries)};
}

Result<void> append(Wal& log, IndexRange range, std::uint64_t term) {
  for (std::uint64_t first = range.first.value; first <= range.last.value; first += kBatchEntries) {
    for (bool has_more = true; has_more;) {
      PROA_TRY(has_more, log.prepare());
    }
    PROA_TRY(log.write({.entries = batch_from(first, term), .commit_hint = kLeft.first}));
  }
  return {};
}

Result<void> write(Wal& log) {
  PROA_TRY(log.open());
  PROA_TRY(append(log, {.first = {1}, .last = {4100}}, 1));
  PROA_TRY(log.write({.restart_after = LogPosition{.term = {2}, .index = {kRestart}}}));
  PROA_TRY(append(log, {.first = {kRestart + 1}, .last = {kRestart + 200}}, 2));
  PROA_TRY(log.write({.truncate_from = LogIndex{kFirstOfTerm3}}));
  PROA_TRY(log.truncate_prefix(previous(kLeft.first)));
  PROA_TRY(append(log, {.first = {kFirstOfTerm3}, .last = kLeft.last}, 3));
  const WalCounters counted = log.counters();
  if (counted.rolls_into_recycled > 0 && counted.footers > 0) return {};
  return fail(Errc::io_error, "the log has no recycled segment or no footer");
}

Result<void> check(Wal& log) {
  PROA_TRY(const LogSummary summary, log.open());
  const std::vector<LogPosition> terms{{.term = {2}, .index = kLeft.first},
                                       {.term = {3}, .index = {kFirstOfTerm3}}};
  if (summary.log.entries != kLeft || summary.log.term_starts != terms ||
      summary.commit_hint != kLeft.first) {
    return fail(Errc::corrupt, "the log has other indexes or terms");
  }
  for (LogIndex at = kLeft.first; at <= kLeft.last; at = next(at)) {
    PROA_TRY(const EntryView read, log.read({.first = at, .last = at}, SIZE_MAX));
    const std::uint64_t term = at.value < kFirstOfTerm3 ? 2 : 3;
    if (text_of(read.back().data) != command_of(at.value, term))
      return fail(Errc::corrupt, "entry " + to_string(at) + " has another command");
  }
  return {};
}

}  // namespace
}  // namespace proa

int main(int argc, char** argv) {
  if (argc != 3) return std::fputs("stored_log write|check DIRECTORY\n", stderr), 2;
  proa::Wal log{std::make_shared<proa::PosixFileSystem>(),
                argv[2],
                {.segment_bytes = proa::WalOptions::kSegmentBytesMin}};
  const auto done = argv[1] == std::string_view{"write"} ? proa::write(log) : proa::check(log);
  if (!done) std::fprintf(stderr, "stored_log: %s\n", to_string(done.error()).c_str());
  return done ? 0 : 1;
}
