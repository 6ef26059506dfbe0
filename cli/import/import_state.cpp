#include "cli/import/import_state.hpp"

#include <array>
#include <utility>

#include "cli/terminal/output.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::cli {
namespace {

using ImportPhase = ImportProgress::Phase;

/// Also another size of the parts of large values needs a new one.
constexpr std::uint8_t kProgressVersion = 1;
/// Its exit code is Exit::refused.
constexpr Errc kImportRefused = Errc::configuration_changed;

}  // namespace

std::string encode(const ImportProgress& progress) {
  if (progress.phase == ImportPhase::none) return {};
  ByteWriter to;
  to.u8(kProgressVersion).varint(std::to_underlying(progress.phase)).u64(progress.run);
  to.flag(progress.is_of_server).text(progress.source).text(progress.identity);
  to.varint(progress.offset).varint(progress.parts).varint(progress.database);
  to.varint(progress.keys).text(progress.problem);
  return std::string{proa::text_of(to.view())};
}

Result<ImportProgress> decode_progress(std::string_view text) {
  if (text.empty()) return ImportProgress{};
  ByteReader from{view_of(text)};
  const bool is_known = from.u8() == kProgressVersion;
  ImportProgress progress{
      .phase = static_cast<ImportPhase>(from.varint(std::to_underlying(ImportPhase::aborted))),
      .run = from.u64(),
      .is_of_server = from.flag(),
      .source = from.text(),
      .identity = from.text(),
      .offset = from.varint(),
      .parts = from.varint(),
      .database = from.varint(),
      .keys = from.varint(),
      .problem = from.text()};
  if (is_known && encode(progress) == text) return progress;
  return import_refusal("a newer proa has run an import in this cluster; use that version");
}

std::string_view name_of(ImportPhase phase) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"none", "loading", "following", "finished", "aborted"});
  return kNames[std::to_underlying(phase)];
}

Result<void> check_may_begin(const ImportState& state, kv::imports::PresentKeys present) {
  using kv::imports::PresentKeys;
  const ImportProgress& last = state.progress;
  if (!state.error.empty()) return import_refusal(state.error);
  if (present == PresentKeys::flush) return {};
  if (!state.problem.empty()) return cannot_go_on(last, state.problem);
  if (state.is_under_way()) {
    return import_refusal("the import of " + last.source +
                          " is not finished, and this is another source or other data; run that "
                          "import again, or end it with proa import --abort, or add --flush to "
                          "delete all keys and begin anew");
  }
  if (present == PresentKeys::keep || state.keys == 0) return {};
  const std::string earlier =
      last.phase == ImportPhase::finished ? ", and has imported " + last.source : "";
  return import_refusal("the cluster has " + grouped(state.keys) + " keys" + earlier +
                        ". Nothing was changed; add --flush to delete them first. With a file, "
                        "--merge keeps those that the file lacks");
}

Result<void> check_room(const ImportState& state, std::uint64_t bytes, std::uint64_t kept_bytes) {
  constexpr std::uint64_t kFractionForErrors = 100;
  const std::uint64_t needed = kept_bytes + bytes + bytes / kFractionForErrors;
  if (state.bytes_max == 0 || needed <= state.bytes_max) return {};
  return import_refusal("the data would need " + mebibytes(needed) + ", and the memory limit is " +
                        mebibytes(state.bytes_max) +
                        ". Nothing was changed; raise it with CONFIG SET maxmemory or "
                        "--memory-limit, or give the servers more memory");
}

Failure import_refusal(std::string detail) { return refused(kImportRefused, std::move(detail)); }

bool is_import_refusal(const Error& error) { return error.code == kImportRefused; }

Failure cannot_go_on(const ImportProgress& progress, const std::string& problem) {
  const std::string cause = progress.is_of_server ? "stop the program that sends this, then " : "";
  return import_refusal("the import of " + progress.source + " cannot go on: " + problem + "; " +
                        cause + "begin anew with --flush, or give up with proa import --abort");
}

Exit report_import_error(const Error& error) {
  if (!is_import_refusal(error)) return report(error);
  const std::string_view detail = error.detail;
  const std::size_t end = detail.rfind("; ");
  return report(Exit::refused, detail.substr(0, end),
                end == std::string_view::npos ? "" : detail.substr(end + 2));
}

std::string mebibytes(std::uint64_t bytes) {
  const std::uint64_t tenths = ((bytes >> 10) * 10 + 512) >> 10;
  return grouped(tenths / 10) + "." + std::to_string(tenths % 10) + " MiB";
}

}  // namespace proa::cli
