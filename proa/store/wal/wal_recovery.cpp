#include "proa/store/wal/wal_recovery.hpp"

#include <algorithm>

#include "proa/model/damage_advice.hpp"
#include "proa/store/format/directory.hpp"
#include "proa/store/wal/wal_set_aside.hpp"
#include "proa/store/wal/wal_torn_batch.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa::store {
namespace {

constexpr const char* kFailedSync = "sync-failed";
constexpr const char* kCopy = "tail.copy";
constexpr std::uint64_t kCopyBytes = std::uint64_t{1} << 20;

/// A file with the name of a segment.
struct Candidate {
  SegmentName name = {};
  FoundSegment found = {};
};

/// Whether a writer makes such batches. The checksum of a footer does not show that.
bool is_possible(const BatchRecord& record) {
  if (record.first_index == LogIndex{}) return false;
  switch (record.kind) {
    case BatchKind::entries:
    case BatchKind::suffix_truncation:
    case BatchKind::restart:
      return true;
    case BatchKind::prefix_removal:
    case BatchKind::seal:
      return record.count == 0;
  }
  return false;
}

class Recovery {
 public:
  Recovery(FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  Result<RecoveredWal> run();
  Result<LogSummary> inspect();

 private:
  Result<void> read();
  Result<void> find_candidates();
  Result<void> discard_unfinished();
  Result<void> replay();
  Result<void> replay_from(std::size_t start);
  Result<void> replay_segment(bool is_first);
  Result<void> check_header_of(const Candidate& candidate, bool is_first) const;
  Result<void> check_is_newest() const;
  Result<void> replay_footer(const Footer& footer);
  Result<void> scan();
  Result<bool> scan_batch();
  Result<void> apply(const BatchRecord& record, const EntriesSummary& entries);
  bool continues(const FoundBatch& batch) const;
  Result<bool> end_of_log(const FoundBatch& batch);
  Result<void> settle();
  Result<void> fill_last_block();
  Result<void> repair_headers();
  Result<void> make_durable();
  Result<void> copy_tail();
  Result<void> write_tail_to(const std::string& path);
  Result<void> regain_space();
  Result<void> extend_tail();

  const Segment& segment() const { return *log_.tail.segment; }
  bool is_last() const { return at_ + 1 == candidates_.size(); }
  /// With the first block of an incomplete batch, which the next start must find too.
  std::uint64_t kept_bytes() const {
    return log_.tail.end + (log_.tail.torn_up_to ? segment().header.block_bytes : 0);
  }
  Failure corrupt(std::uint64_t offset, const std::string& what) const;

  FileSystem& files_;
  std::string directory_;
  std::vector<Candidate> candidates_;  ///< by sequence
  /// Files whose creation was interrupted: a segment without a batch, a copy of the tail.
  std::vector<std::string> unfinished_;
  std::size_t start_ = 0;  ///< the first candidate that belongs to the log
  std::size_t at_ = 0;     ///< the candidate being replayed
  RecoveredWal log_;       ///< the log so far; its tail is the segment being replayed
};

Failure Recovery::corrupt(std::uint64_t offset, const std::string& what) const {
  return fail(Errc::corrupt, segment().place(offset) + ", entry " + to_string(log_.outline.next()) +
                                 ": " + what + kDamageAdvice);
}

Result<RecoveredWal> Recovery::run() {
  PROA_TRY(read());
  PROA_TRY(settle());
  return std::move(log_);
}

Result<LogSummary> Recovery::inspect() {
  PROA_TRY(read());
  return log_.summary();
}

Result<void> Recovery::read() {
  PROA_TRY(find_candidates());
  PROA_TRY(check_none_half_aside(files_, directory_));
  PROA_TRY(discard_unfinished());
  if (candidates_.empty()) return {};
  PROA_TRY(replay());
  PROA_TRY(log_.tail.torn_up_to, find_torn_batch(log_.tail));
  return {};
}

Result<void> Recovery::find_candidates() {
  PROA_TRY(const auto entries, files_.list(directory_));
  for (const DirectoryEntry& entry : entries) {
    if (entry.name == kCopy) unfinished_.push_back(entry.name);
    const auto name = parse_segment_name(entry.name);
    if (!name || entry.is_directory) continue;
    PROA_TRY(FoundSegment found, find_segment(files_, directory_, entry.name));
    if (found.state == HeaderState::newer) {
      return fail(Errc::unsupported_protocol,
                  found.segment->file->path() + ": written in a newer format than " +
                      std::to_string(kSegmentHeader.format) +
                      ", the newest that this version reads; start the newer version again");
    }
    candidates_.push_back({.name = *name, .found = std::move(found)});
  }
  std::sort(candidates_.begin(), candidates_.end(), [](const Candidate& a, const Candidate& b) {
    return a.name.sequence < b.name.sequence;
  });
  return {};
}

/// The newest segment may lack a valid header if a crash interrupted its creation. It is dropped
/// unless it holds a batch: the header is durable before the first batch is written.
Result<void> Recovery::discard_unfinished() {
  if (candidates_.empty()) return {};
  const Candidate& newest = candidates_.back();
  if (newest.found.state == HeaderState::ok) return {};
  if (candidates_.size() == 1 && newest.name.sequence != 1) return {};
  Segment& segment = *newest.found.segment;
  // Without a header the block size is unknown, so look at every multiple of the smallest one.
  segment.header.block_bytes = kBlockBytesMin;
  PROA_TRY(const auto batch, find_block(segment, 0, [&](ByteView block) {
             return resembles_batch_of(block, newest.name.sequence);
           }));
  if (batch) return {};
  unfinished_.push_back(segment.name);
  candidates_.pop_back();
  return {};
}

/// A crash may leave segments that were being deleted in any state. So after a damaged or missing
/// segment the replay starts again behind it, and succeeds if a later prefix removal or restart
/// covers everything before.
Result<void> Recovery::replay() {
  std::optional<Error> damage;
  while (true) {
    auto replayed = replay_from(start_);
    if (replayed && log_.outline.complete()) return {};
    if (replayed && damage) return fail(*std::move(damage));
    if (replayed) {
      return fail(Errc::corrupt, directory_ + ": the segments before " +
                                     candidates_[start_].found.segment->name + " are missing" +
                                     kDamageAdvice);
    }
    const bool alone = at_ == start_;
    if (replayed.error().code != Errc::corrupt) return replayed;
    if (alone && is_last()) return damage ? Result<void>(fail(*std::move(damage))) : replayed;
    damage = std::move(replayed).error();
    start_ = alone ? at_ + 1 : at_;
  }
}

Result<void> Recovery::replay_from(std::size_t start) {
  const SegmentHeader& first = candidates_[start].found.segment->header;
  log_ = RecoveredWal{.outline = LogOutline(first.first_index, first.sequence != 1)};
  for (at_ = start; at_ < candidates_.size(); ++at_) {
    PROA_TRY(replay_segment(at_ == start));
  }
  return {};
}

Result<void> Recovery::check_header_of(const Candidate& candidate, bool is_first) const {
  const SegmentHeader& header = candidate.found.segment->header;
  const std::string& path = candidate.found.segment->file->path();
  const auto wrong = [&](const std::string& what) {
    return fail(Errc::corrupt, path + ": " + what + kDamageAdvice);
  };
  if (candidate.found.state != HeaderState::ok) {
    return wrong("both copies of its header are damaged");
  }
  if (header.sequence != candidate.name.sequence ||
      header.first_index != candidate.name.first_index) {
    return wrong("its header is that of segment " +
                 segment_name(header.sequence, header.first_index));
  }
  if (is_first) return {};
  const std::uint64_t before = segment().header.sequence;
  if (header.sequence != before + 1) {
    return wrong("segment " + std::to_string(before + 1) + ", which comes before it, is missing");
  }
  if (header.previous_chain != log_.tail.last_chain ||
      header.first_batch != log_.tail.last_batch + 1 || header.first_index != log_.outline.next()) {
    return wrong("it does not continue " + segment().name);
  }
  return {};
}

Result<void> Recovery::replay_segment(bool is_first) {
  const Candidate& candidate = candidates_[at_];
  PROA_TRY(check_header_of(candidate, is_first));
  const SegmentHeader& header = candidate.found.segment->header;
  log_.tail = Tail{.segment = candidate.found.segment,
                   .end = header.first_batch_offset(),
                   .last_batch = header.first_batch - 1,
                   .last_chain = header.previous_chain};
  log_.index.add_segment(candidate.found.segment);
  if (!is_last()) {
    PROA_TRY(const auto footer, read_checked_footer(segment()));
    if (footer) return replay_footer(*footer);
  }
  PROA_TRY(scan());
  if (is_last()) return check_is_newest();
  if (!log_.tail.sealed) {
    return corrupt(log_.tail.end, "a batch is damaged, and later segments follow");
  }
  log_.without_footer.push_back({.segment = log_.tail.segment,
                                 .footer = {.records = log_.tail.records,
                                            .last_batch = log_.tail.last_batch,
                                            .last_chain = log_.tail.last_chain}});
  return {};
}

/// A segment gets its footer only when the next one is durable.
Result<void> Recovery::check_is_newest() const {
  if (!log_.tail.sealed) return {};
  PROA_TRY(const auto footer, read_footer(segment()));
  if (!footer) return {};
  return fail(Errc::corrupt, segment().file->path() +
                                 ": the segment after it, with the entries from " +
                                 to_string(log_.outline.next()) +
                                 " on, is missing or has no header" + kDamageAdvice);
}

Result<void> Recovery::replay_footer(const Footer& footer) {
  PROA_TRY(
      footer.records.for_each([this](const BatchRecord& record, const EntriesSummary& entries) {
        Result<void> applied = apply(record, entries);
        ++log_.tail.last_batch;
        return applied;
      }));
  log_.tail.last_batch = footer.last_batch;
  log_.tail.last_chain = footer.last_chain;
  log_.tail.sealed = true;
  return {};
}

Result<void> Recovery::scan() {
  while (!log_.tail.sealed) {
    PROA_TRY(const bool more, scan_batch());
    if (!more) return {};
  }
  return {};
}

/// False: the log ends here.
Result<bool> Recovery::scan_batch() {
  Tail& tail = log_.tail;
  PROA_TRY(const FoundBatch batch, read_batch(segment(), tail.end));
  if (batch.state == HeaderState::newer) {
    return fail(Errc::unsupported_protocol,
                segment().place(tail.end) + ": a batch in a newer format than " +
                    std::to_string(kBatchHeader.format) + "; start the newer version again");
  }
  if (!continues(batch)) return end_of_log(batch);

  StoredEntries stored{tail.end, batch};
  PROA_TRY(const EntryView entries, stored.decode(segment(), stored.range(), SIZE_MAX));
  auto summary = wire::summarize(entries, previous(batch.header.first_index));
  if (!summary) return corrupt(tail.end, summary.error().detail);
  const BatchRecord record{.kind = batch.header.kind,
                           .offset = tail.end,
                           .first_index = batch.header.first_index,
                           .count = batch.header.count,
                           .commit_hint = batch.header.commit_hint};
  PROA_TRY(apply(record, *summary));
  tail.records.add(record, *summary);
  tail.end = segment().next_batch_offset(tail.end + kBatchHeaderBytes + batch.header.bytes);
  tail.last_batch = batch.header.batch;
  tail.last_chain = batch.header.chain;
  tail.sealed = batch.header.kind == BatchKind::seal;
  return true;
}

/// A recycled segment is full of valid old batches whose indexes may match. Only the sequences and
/// the chain value show that a batch was written after the previous one.
bool Recovery::continues(const FoundBatch& batch) const {
  if (!batch.whole) return false;
  return batch.header.segment == segment().header.sequence &&
         batch.header.batch == log_.tail.last_batch + 1 &&
         batch.header.previous_chain == log_.tail.last_chain;
}

/// A last batch that does not continue the log may have been interrupted by a crash.
/// If a later batch follows, or if it is complete, it is corruption.
Result<bool> Recovery::end_of_log(const FoundBatch& batch) {
  const Tail& tail = log_.tail;
  const std::uint64_t expected = tail.last_batch + 1;
  const std::uint32_t seed = crc_seed(segment().header);
  if (!is_last()) return false;
  // A writer always leaves a block for the seal.
  const std::uint64_t size = segment().header.data_bytes;
  if (tail.end + kBatchHeaderBytes + std::min(batch.header.bytes, size) > size)
    return corrupt(tail.end, "the batches exceed the size in the header of the segment");
  PROA_TRY(const auto later, find_block(segment(), tail.end, [&](ByteView block) {
             const auto header = decode_batch_header(block, seed);
             return header && header->batch > expected;
           }));
  if (later) {
    return corrupt(
        tail.end, "a batch is damaged, and another follows it at offset " + std::to_string(*later));
  }
  if (batch.whole) {
    return corrupt(tail.end, "a valid batch does not continue the one before it");
  }
  return false;
}

Result<void> Recovery::apply(const BatchRecord& record, const EntriesSummary& entries) {
  LogOutline& outline = log_.outline;
  const LogIndex first = record.first_index;
  const auto impossible = [&] {
    return corrupt(record.offset, "the footer or the header of a batch has impossible numbers");
  };
  if (!is_possible(record)) return impossible();
  const bool cuts = record.kind != BatchKind::entries && record.kind != BatchKind::seal;
  const bool fits = record.kind == BatchKind::suffix_truncation ? first <= outline.next()
                                                                : cuts || first == outline.next();
  if (!fits) {
    return corrupt(record.offset, "found a batch that starts with entry " + to_string(first));
  }
  if (record.kind == BatchKind::suffix_truncation) {
    outline.cut_suffix(first);
    log_.index.cut_suffix(first);
  } else if (record.kind == BatchKind::prefix_removal) {
    outline.cut_prefix(first);
    log_.index.cut_prefix(first);
  } else if (record.kind == BatchKind::restart) {
    outline.restart(first);
    log_.index.restart(first);
  }
  if (record.kind == BatchKind::prefix_removal || record.kind == BatchKind::restart) {
    log_.removal_segment = segment().header.sequence;
  }
  if (record.count > 0) {
    const WalIndex::Appended batch{.first = first,
                                   .count = record.count,
                                   .offset = record.offset,
                                   .batch = log_.tail.last_batch + 1};
    if (!log_.index.can_append(batch)) return impossible();
    log_.index.append(batch);
  }
  outline.append(entries);
  outline.hint(record.commit_hint);
  return {};
}

/// Makes all changes to the disk. Everything before only reads.
Result<void> Recovery::settle() {
  for (std::size_t i = 0; i < start_; ++i)
    log_.unneeded.push_back(candidates_[i].found.segment);
  if (log_.tail.segment != nullptr) {
    if (!log_.tail.torn_up_to) PROA_TRY(clear_next_block(log_.tail));
    PROA_TRY(fill_last_block());
    PROA_TRY(repair_headers());
    log_.tail.has_older_format = candidates_.back().found.has_older_format;
  }
  for (const std::string& name : unfinished_)
    PROA_TRY(files_.remove(join(directory_, name)));
  return make_durable();
}

/// After a crash of the previous process the log may be in the page cache only.
Result<void> Recovery::make_durable() {
  const std::string failed_sync = join(directory_, kFailedSync);
  PROA_TRY(const bool sync_had_failed, files_.exists(failed_sync));
  if (log_.tail.segment != nullptr) {
    PROA_TRY(sync_had_failed ? copy_tail() : log_.tail.segment->file->sync());
  }
  PROA_TRY(files_.sync_directory(directory_));
  if (!sync_had_failed) return {};
  if (log_.tail_copied) PROA_TRY(regain_space());
  PROA_TRY(files_.remove(failed_sync));
  return files_.sync_directory(directory_);
}

/// After a failed sync another sync may succeed without writing the pages, so they are written
/// again. A copy, since a power cut during a write in place could damage durable entries.
Result<void> Recovery::copy_tail() {
  Segment& tail = *log_.tail.segment;
  const std::string copy = join(directory_, kCopy);
  const std::string path = join(directory_, tail.name);
  PROA_TRY(tail.file->truncate(kept_bytes()));  // frees space for the copy
  if (auto written = write_tail_to(copy); !written) {
    (void)files_.remove(copy);  // frees its space if the disk is full
    return written;
  }
  PROA_TRY(files_.rename(copy, path));
  PROA_TRY(tail.file, files_.open(path, OpenMode::write));
  log_.tail_copied = true;
  return {};
}

Result<void> Recovery::write_tail_to(const std::string& path) {
  const Segment& tail = *log_.tail.segment;
  PROA_TRY(const auto file, files_.open(path, OpenMode::create));
  PROA_TRY(file->truncate(0));
  for (std::uint64_t at = 0; at < kept_bytes(); at += kCopyBytes) {
    std::vector<std::byte> bytes(std::min(kCopyBytes, kept_bytes() - at));
    PROA_TRY(read_padded(*tail.file, at, bytes));
    PROA_TRY(file->write_at(at, ByteView{bytes}));
  }
  return file->sync();
}

/// The copy ends with its last batch. If the disk has no space for the rest of the segment, the
/// file grows with each write instead.
Result<void> Recovery::regain_space() {
  File& file = *log_.tail.segment->file;
  if (!extend_tail()) PROA_TRY(file.truncate(kept_bytes()));
  return file.sync();
}

Result<void> Recovery::extend_tail() {
  File& file = *log_.tail.segment->file;
  const std::uint64_t size = segment().header.data_bytes;
  PROA_TRY(const bool reserved, file.reserve(size));
  if (reserved) return {};
  const std::vector<std::byte> zeros(kCopyBytes);
  for (std::uint64_t at = kept_bytes(); at < size; at += kCopyBytes)
    PROA_TRY(file.write_at(at, ByteView{zeros}.first(std::min(kCopyBytes, size - at))));
  return {};
}

/// A segment without reserved space grows while it is written. If the process was killed during
/// the write, the batch can be complete and its last block short. The next write would extend that
/// block, and if it were torn, the batch would be lost. So the block is completed before the batch
/// is reported.
Result<void> Recovery::fill_last_block() {
  const Tail& tail = log_.tail;
  PROA_TRY(const std::uint64_t size, tail.segment->file->size());
  if (size >= tail.end) return {};
  const std::vector<std::byte> zeros(tail.end - size);
  return tail.segment->file->write_at(size, ByteView{zeros});
}

Result<void> Recovery::repair_headers() {
  for (std::size_t i = start_; i < candidates_.size(); ++i) {
    const FoundSegment& found = candidates_[i].found;
    if (found.damaged_copy) PROA_TRY(write_header_copy(*found.segment, *found.damaged_copy));
  }
  return {};
}

}  // namespace

void note_failed_sync(FileSystem& files, const std::string& directory) {
  // An error here is ignored: the caller reports that of the sync.
  (void)files.open(join(directory, kFailedSync), OpenMode::create);
}

Result<RecoveredWal> recover_wal(FileSystem& files, const std::string& directory) {
  PROA_TRY(RecoveredWal first, Recovery(files, directory).run());
  if (!first.tail_copied) return first;
  // The kernel may have dropped the unwritten pages between their check and the copy.
  first = {};  // closes its files
  PROA_TRY(RecoveredWal copied, Recovery(files, directory).run());
  copied.tail_copied = true;
  return copied;
}

Result<LogSummary> inspect_wal(FileSystem& files, const std::string& directory) {
  return Recovery(files, directory).inspect();
}

}  // namespace proa::store
