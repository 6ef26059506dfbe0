#include "kv/scripts/library_dump.hpp"

#include <cstdint>
#include <utility>

#include "kv/limits.hpp"
#include "kv/rdb/dump_frame.hpp"
#include "kv/rdb/format.hpp"
#include "kv/rdb/reader.hpp"
#include "kv/rdb/writer.hpp"
#include "kv/scripts/errors.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::uint8_t kLibraryMark = 245;

}  // namespace

SharedBytes dump_libraries(const Definitions& definitions) {
  rdb::FrameSink sink;
  rdb::Writer into{sink};
  definitions.for_each(Defined::library, [&](std::string_view, std::string_view code) {
    into.little(kLibraryMark, 1);
    into.string(code);
  });
  return sink.finish(rdb::kRedis70);
}

Result<std::vector<std::string>> codes_of_dump(std::string_view dump) {
  PROA_TRY(const rdb::Frame frame, rdb::frame_of(dump));
  rdb::MemorySource source{frame.body};
  rdb::Reader from{source, kBatchBytesMax};
  std::vector<std::string> codes;
  while (!source.rest().empty()) {
    if (from.little(1).value_or(0) != kLibraryMark)
      return error_reply("ERR given type is not a function");
    Result<std::string> code = from.string();
    if (!code) return error_reply("ERR Failed loading library payload: " + code.error().detail);
    codes.push_back(*std::move(code));
  }
  return codes;
}

}  // namespace proa::kv::scripts
