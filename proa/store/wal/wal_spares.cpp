#include "proa/store/wal/wal_spares.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "proa/store/format/directory.hpp"

namespace proa::store {
namespace {

constexpr std::string_view kSpareSuffix = ".spare";

/// Zeros of one step of prepare(). A sync of the log may have to wait for them at the disk.
constexpr std::uint64_t kStepBytes = std::uint64_t{1} << 20;

std::optional<std::uint64_t> number_of(std::string_view name) {
  if (!name.ends_with(kSpareSuffix)) return std::nullopt;
  name.remove_suffix(kSpareSuffix.size());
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
    const bool recycled = beginning[0] != std::byte{};
    found.ready.push_back({.name = entry.name, .recycled = recycled, .written = recycled});
  }
  shared_.with([&](Shared& shared) { shared = std::move(found); });
  return {};
}

std::optional<SpareSegments::Spare> SpareSegments::take() {
  return shared_.with([](Shared& shared) -> std::optional<Spare> {
    if (shared.ready.empty()) return std::nullopt;
    Spare spare = std::move(shared.ready.front());
    shared.ready.erase(shared.ready.begin());
    return spare;
  });
}

std::size_t SpareSegments::ready() const {
  return shared_.with([](const Shared& shared) { return shared.ready.size(); });
}

std::string SpareSegments::new_name() {
  const std::uint64_t number = shared_.with([](Shared& shared) { return ++shared.last_number; });
  return std::to_string(number) + std::string(kSpareSuffix);
}

Result<SpareSegments::Begun> SpareSegments::create(std::uint64_t size) {
  Begun begun{.spare = {.name = new_name()}, .size = size};
  PROA_TRY(begun.file, files_.open(join(directory_, begun.spare.name), OpenMode::create_new));
  return begun;
}

/// Reserves the whole file if the file system can. Otherwise it writes the next zeros.
Result<void> SpareSegments::take_space(Begun& begun, bool syncs) const {
  if (begun.bytes == 0) {
    PROA_TRY(const bool reserved, begun.file->reserve(begun.size));
    begun.spare.written = !reserved;
    if (reserved) begun.bytes = begun.size;
    if (reserved) return {};
  }
  const std::vector<std::byte> zeros(std::min(kStepBytes, begun.size - begun.bytes));
  PROA_TRY(begun.file->write_at(begun.bytes, ByteView{zeros}));
  begun.bytes += zeros.size();
  if (!syncs && begun.bytes < begun.size) return {};
  return begun.file->sync();
}

Result<void> SpareSegments::take_space_or_remove(Begun& begun, bool syncs) const {
  Result<void> taken = take_space(begun, syncs);
  if (!taken) (void)files_.remove(join(directory_, begun.spare.name));  // report the first error
  return taken;
}

Result<SpareSegments::Spare> SpareSegments::make(std::uint64_t size) {
  PROA_TRY(Begun begun, create(size));
  while (begun.bytes < size)
    PROA_TRY(take_space_or_remove(begun, /*syncs=*/false));
  return std::move(begun.spare);
}

Result<bool> SpareSegments::prepare() {
  std::optional<Begun> begun = std::exchange(begun_, {});
  if (!begun) {
    PROA_TRY(begun, create(data_bytes_));
  }
  PROA_TRY(take_space_or_remove(*begun, /*syncs=*/true));
  if (begun->bytes < data_bytes_) {
    begun_ = std::move(begun);
    return true;
  }
  shared_.with([&](Shared& shared) { shared.ready.push_back(std::move(begun->spare)); });
  return false;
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
    PROA_TRY(remove_large_file(files_, join(directory_, surplus->name)));
  return {};
}

Result<bool> SpareSegments::recycle(const Segment& segment, std::size_t ready_max) {
  const std::string path = join(directory_, segment.name);
  if (ready() >= ready_max || segment.header.data_bytes != data_bytes_) {
    PROA_TRY(files_.remove(path));
    PROA_TRY(files_.sync_directory(directory_));
    segment.file->free_if_removed();
    return false;
  }
  // The rename must be durable before the contents change.
  const Spare spare{.name = new_name(), .recycled = true, .written = true};
  PROA_TRY(files_.rename(path, join(directory_, spare.name)));
  PROA_TRY(files_.sync_directory(directory_));
  PROA_TRY(const auto file, files_.open(join(directory_, spare.name), OpenMode::write));
  PROA_TRY(file->truncate(data_bytes_));  // removes the footer
  shared_.with([&](Shared& shared) {      // before those that would need zeros
    shared.ready.insert(std::ranges::find(shared.ready, false, &Spare::written), spare);
  });
  return true;
}

}  // namespace proa::store
