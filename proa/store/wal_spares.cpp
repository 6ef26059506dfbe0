#include "proa/store/detail/wal_spares.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "proa/store/detail/directory.hpp"

namespace proa::store {
namespace {

constexpr std::string_view kSuffix = ".spare";

/// Aligned, so that a file written past the page cache needs no copy.
alignas(4096) constexpr std::array<std::byte, SpareSegments::kStepBytes> kZeros{};

std::optional<std::uint64_t> number_of(std::string_view name) {
  if (!name.ends_with(kSuffix)) return std::nullopt;
  name.remove_suffix(kSuffix.size());
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  if (error != std::errc{} || end != name.data() + name.size()) return std::nullopt;
  return number;
}

}  // namespace

Result<void> SpareSegments::find() {
  PROA_TRY(const auto entries, files_.list(directory_));
  Shared found;
  for (const DirectoryEntry& entry : entries) {
    const auto number = number_of(entry.name);
    if (!number || entry.is_directory) continue;
    found.last_number = std::max(found.last_number, *number);
    const std::string path = join(directory_, entry.name);
    PROA_TRY(const auto file, files_.open(path, OpenMode::write));
    PROA_TRY(const std::uint64_t size, file->size());
    if (size < data_bytes_ || found.ready.size() == kReadyMax) {
      PROA_TRY(files_.remove(path));
      continue;
    }
    if (size > data_bytes_) PROA_TRY(file->truncate(data_bytes_));
    std::array<std::byte, 4> beginning{};
    PROA_TRY(read_padded(*file, 0, beginning));
    found.ready.push_back({.name = entry.name, .recycled = beginning[0] != std::byte{}});
  }
  shared_.with([&](Shared& shared) { shared = std::move(found); });
  return {};
}

std::optional<SpareSegments::Spare> SpareSegments::take() {
  return shared_.with([](Shared& shared) -> std::optional<Spare> {
    if (!shared.ready.empty()) {
      Spare spare = std::move(shared.ready.front());
      shared.ready.erase(shared.ready.begin());
      return spare;
    }
    if (!shared.begun || !shared.begun->reserved) return std::nullopt;
    return Spare{.name = std::exchange(shared.begun, {})->name};
  });
}

std::size_t SpareSegments::ready() const {
  return shared_.with([](const Shared& shared) { return shared.ready.size(); });
}

bool SpareSegments::has_begun() const {
  return shared_.with([](const Shared& shared) { return shared.begun.has_value(); });
}

std::string SpareSegments::new_name() {
  const std::uint64_t number = shared_.with([](Shared& shared) { return ++shared.last_number; });
  return std::to_string(number) + std::string(kSuffix);
}

Result<void> SpareSegments::or_remove(const Begun& spare, Result<void> done) const {
  if (!done) (void)files_.remove(join(directory_, spare.name));  // report the first error
  return done;
}

Result<SpareSegments::Begun> SpareSegments::create() {
  Begun spare{.name = new_name()};
  PROA_TRY(spare.file, files_.open(join(directory_, spare.name), OpenMode::create_new));
  Result<bool> reserved = spare.file->reserve(data_bytes_);
  if (!reserved) (void)files_.remove(join(directory_, spare.name));  // report the first error
  PROA_TRY(spare.reserved, std::move(reserved));
  return spare;
}

Result<void> SpareSegments::write_zeros(Begun& spare, std::uint64_t end) const {
  while (spare.zeros < end) {
    const ByteView piece =
        ByteView{kZeros}.first(std::min<std::uint64_t>(kStepBytes, end - spare.zeros));
    PROA_TRY(spare.file->write_at(spare.zeros, piece));
    spare.zeros += piece.size();
  }
  // In reserved space one sync at the end is enough, for the metadata of all steps.
  if (spare.reserved && end < data_bytes_) return {};
  return spare.file->sync();
}

Result<SpareSegments::Spare> SpareSegments::make() {
  PROA_TRY(Begun spare, create());
  if (!spare.reserved) PROA_TRY(or_remove(spare, write_zeros(spare, data_bytes_)));
  return Spare{.name = std::move(spare.name)};
}

Result<SpareSegments::Spare> SpareSegments::make_empty() {
  const std::string name = new_name();
  PROA_TRY(files_.open(join(directory_, name), OpenMode::create_new));
  return Spare{.name = name};
}

Result<void> SpareSegments::prepare_first() {
  if (ready() > 0) return {};
  PROA_TRY(Begun spare, create());
  PROA_TRY(or_remove(spare, write_zeros(spare, data_bytes_)));
  shared_.with([&](Shared& shared) { shared.ready.push_back({.name = std::move(spare.name)}); });
  return {};
}

Result<void> SpareSegments::begin() {
  PROA_TRY(Begun spare, create());
  shared_.with([&](Shared& shared) { shared.begun = std::move(spare); });
  return {};
}

Result<bool> SpareSegments::fill(std::uint64_t bytes) {
  auto spare = shared_.with([](Shared& shared) { return std::exchange(shared.begun, {}); });
  if (!spare) return false;  // the log has taken it
  if (!spare->reserved) bytes = data_bytes_;
  if (spare->zeros < bytes) {
    // Without a reservation each step ends with a sync, which must be worth it.
    const std::uint64_t step = spare->reserved ? kStepBytes : std::size_t{1} << 20;
    const std::uint64_t end = std::min(spare->zeros + step, data_bytes_);
    PROA_TRY(or_remove(*spare, write_zeros(*spare, end)));
  }
  const bool more = spare->zeros < bytes;
  shared_.with([&](Shared& shared) {
    if (spare->zeros == data_bytes_) {
      shared.ready.push_back({.name = std::move(spare->name)});
    } else {
      shared.begun = std::move(spare);
    }
  });
  return more;
}

/// A power cut may bring the names back; find() then counts these files again.
Result<void> SpareSegments::keep_at_most(std::size_t ready_max) {
  const auto take_surplus = [&](Shared& shared) -> std::optional<Spare> {
    if (shared.ready.size() <= ready_max) return std::nullopt;
    Spare spare = std::move(shared.ready.back());
    shared.ready.pop_back();
    return spare;
  };
  while (const auto surplus = shared_.with(take_surplus))
    PROA_TRY(files_.remove(join(directory_, surplus->name)));
  return {};
}

Result<bool> SpareSegments::recycle(const Segment& segment, std::size_t ready_max) {
  const std::string path = join(directory_, segment.name);
  if (ready() >= ready_max || segment.header.data_bytes != data_bytes_) {
    PROA_TRY(files_.remove(path));
    PROA_TRY(files_.sync_directory(directory_));
    return false;
  }
  // The rename must be durable before the contents change.
  const Spare spare{.name = new_name(), .recycled = true};
  PROA_TRY(files_.rename(path, join(directory_, spare.name)));
  PROA_TRY(files_.sync_directory(directory_));
  PROA_TRY(const auto file, files_.open(join(directory_, spare.name), OpenMode::write));
  PROA_TRY(file->truncate(data_bytes_));  // removes the footer
  shared_.with([&](Shared& shared) { shared.ready.push_back(spare); });
  return true;
}

}  // namespace proa::store
