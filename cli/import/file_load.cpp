#include "cli/import/file_load.hpp"

#include <array>
#include <variant>

#include "kv/imports/value_parts.hpp"
#include "kv/keys/record.hpp"
#include "kv/rdb/checksum.hpp"
#include "kv/rdb/format.hpp"

namespace proa::cli {
namespace {

class FileLoader {
 public:
  FileLoader(const ImportFile& file, PieceSender& sender, ImportDisplay& display)
      : file_(file), sender_(sender), display_(display), progress_(sender.committed()) {}

  Result<void> load(const FileRange& range) {
    if (range.end.offset <= progress_.offset) return {};
    if (range.begin.offset < progress_.offset)
      return cannot_go_on(progress_, "another version of proa has begun it");
    show();
    if (range.kind == FileRange::Kind::keys) return send_keys(range);
    return range.kind == FileRange::Kind::library ? send_library(range) : send_large_key(range);
  }

 private:
  void show() { display_.show_bytes("loading", sender_.committed().offset, file_.bytes()); }

  Failure changed_file() const {
    return fail(Errc::corrupt, file_.name() +
                                   " has changed since it was checked; put the same file there "
                                   "and run this command again, or begin anew with --flush");
  }

  const ImportProgress& pass(const FileRange& range) {
    progress_.offset = range.end.offset;
    progress_.parts = 0;
    progress_.keys += range.keys;
    return progress_;
  }

  Result<void> send(const ImportProgress& next, const kv::imports::Keys& keys) {
    return sender_.send(next, [&](kv::imports::Move move) { return keys_batch(move, keys); });
  }

  Result<void> send_keys(const FileRange& range) {
    PROA_TRY(const std::string records,
             file_.read(range.begin.offset, range.end.offset - range.begin.offset));
    if (kv::rdb::checksum_of(view_of(records), range.begin.checksum) != range.end.checksum)
      return changed_file();
    return send(pass(range), {.records = records,
                              .version = range.begin.version,
                              .database = range.begin.database,
                              .memory_bytes = range.memory_bytes});
  }

  template <class Expected>
  Result<Expected> read_again(const FileRange& range) const {
    ImportFileSource source{file_, range.begin.offset};
    kv::rdb::FileReader reader{source, range.begin, range.end.offset};
    Result<kv::rdb::FileRecord> record = reader.next();
    if (!record && record.error().code == Errc::io_error) return fail(std::move(record).error());
    auto* const expected = record ? std::get_if<Expected>(&*record) : nullptr;
    if (expected == nullptr || reader.place().checksum != range.end.checksum) return changed_file();
    return std::move(*expected);
  }

  Result<void> send_library(const FileRange& range) {
    PROA_TRY(const auto library, read_again<kv::rdb::LibraryRecord>(range));
    const std::array<std::string_view, 4> command{"FUNCTION", "LOAD", "REPLACE", library.code};
    return sender_.send(pass(range),
                        [&](kv::imports::Move move) { return function_batch(move, command); });
  }

  Result<void> send_large_key(const FileRange& range) {
    PROA_TRY(const auto key, read_again<kv::rdb::KeyRecord>(range));
    std::uint64_t parts = 0;
    const auto send_part = [&](const kv::Value& part) -> Result<void> {
      if (++parts <= progress_.parts) return {};
      progress_.parts = parts;
      show();
      return send(progress_, {.records = kv::imports::record_of(key.name, key.deadline, part),
                              .version = kv::rdb::kRedis88,
                              .database = range.end.database,
                              .memory_bytes = kv::Record::make(key.name, part, {})->bytes(),
                              .extends = parts > 1});
    };
    PROA_TRY(kv::split_value(key.value, kValuePartBytes, send_part));
    return sender_.send_progress(pass(range));
  }

  const ImportFile& file_;
  PieceSender& sender_;
  ImportDisplay& display_;
  ImportProgress progress_;  ///< after the last piece that was sent
};

}  // namespace

Result<void> load_file(const ImportFile& file, const FilePlan& plan, PieceSender& sender,
                       ImportDisplay& display) {
  FileLoader loader{file, sender, display};
  for (const FileRange& range : plan.ranges)
    PROA_TRY(loader.load(range));
  PROA_TRY(sender.flush());
  display.show_bytes("loading", file.bytes(), file.bytes());
  return {};
}

}  // namespace proa::cli
