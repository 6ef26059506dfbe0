#include "kv/rdb/file_reader.hpp"

#include <gtest/gtest.h>

#include "kv/rdb/test_support.hpp"
#include "kv/test_snapshots.hpp"

namespace proa::kv::rdb {
namespace {

struct RecordText {
  const FileReader& reader;

  std::string operator()(const KeyRecord& key) const {
    const std::string deadline = "@" + std::to_string(key.deadline.milliseconds);
    return std::to_string(reader.database()) + ":" + key.name + (deadline == "@0" ? "" : deadline);
  }
  std::string operator()(const LibraryRecord& library) const { return "library:" + library.code; }
  std::string operator()(const FieldRecord& field) const { return field.name + "=" + field.text; }
  std::string operator()(const ModuleKeyRecord& key) const { return key.name + ":" + key.type; }
  std::string operator()(const ModuleDataRecord& data) const { return "module:" + data.type; }
  std::string operator()(const EndRecord& /*end*/) const { return "end"; }
};

/// The records, and then `end` or the error.
std::string records_in(std::string_view file) {
  StringSource source{file, 3};
  FileReader reader{source, {}, file.size()};
  if (const auto header = reader.read_header(); !header) return "! " + header.error().detail;
  for (std::string text;; text += ' ') {
    const auto record = reader.next();
    if (!record) return text + (reader.is_intact() ? "? " : "! ") + record.error().detail;
    text += std::visit(RecordText{reader}, *record);
    if (std::holds_alternative<EndRecord>(*record)) return text;
  }
}

std::string file_of_hex(std::string_view hex, const std::string& header = "REDIS0014") {
  return ended_file(header + bytes_of_hex(hex));
}

TEST(RdbFile, HasFieldsLibrariesDatabasesDeadlinesAndEachEncoding) {
  const std::string both =
      "a=64 module:testtype1 library:c 3:1@4000000000000 3:2@2147483647000 0:A 0:B 0:C 0:D 0:E 0:F "
      "0:G 0:H 0:I 0:J 0:K 0:L 0:M 0:N 0:O 0:P 0:Q 0:R 0:S ";
  EXPECT_EQ(records_in(sample_file(false)), both + "0:T 0:U 0:V end");
  EXPECT_EQ(records_in(sample_file(true)), both + "end");
}

TEST(RdbFile, IsRefusedIfItIsCutOrABitHasChanged) {
  const std::string file = sample_file(false);
  for (std::size_t at = 0; at < file.size(); ++at) {
    EXPECT_TRUE(records_in(file.substr(0, at)).contains("! ")) << at;
    std::string changed = file;
    changed[at] = static_cast<char>(changed[at] ^ 4);
    EXPECT_TRUE(records_in(changed).contains("! ")) << at;
  }
  EXPECT_TRUE(records_in(file + "x").ends_with("! 1 bytes follow its end"));
}

TEST(RdbFile, MayHaveNoChecksum) {
  EXPECT_EQ(records_in("REDIS0009" + bytes_of_hex("ff 0000000000000000")), "end");
  EXPECT_EQ(records_in("REDIS0004\xFF"), "end");
}

TEST(RdbFile, NamesTheTypeOfAModuleAndGoesOn) {
  EXPECT_EQ(records_in(file_of_hex("07 016d 81 b5eb2db72a5ed403 01 05 04 0000000000000000 00"
                                   "fc 0500000000000000 f3 01 00000000 02 05 00 00 016e 0176"
                                   "00 016b 0176")),
            "m:testtype1 n:metadata 0:k end");
}

TEST(RdbFile, NamesWhatItCannotSkip) {
  EXPECT_EQ(records_in(file_of_hex("1c 02610a 00")),
            "? key 'a\\x0a': type 28 of Redis (array) is not supported");
  EXPECT_EQ(records_in(file_of_hex("f3 00", "VALKEY080")),
            "? a migration of slots was under way at the source");
  EXPECT_EQ(records_in(file_of_hex("", "REDIS0080")),
            "! version 80 of the format of Redis is not known");
}

TEST(RdbFile, NeedsNoMemoryForALengthBeyondItsEnd) {
  EXPECT_EQ(records_in(file_of_hex("00 016b 80 00f00000")), "? key 'k': the file ends early");
}

TEST(RdbFile, CanBeReadFromThePlaceAfterAnyRecord) {
  const std::string file = sample_file(true);
  StringSource source{file, 100};
  FileReader first{source, {}, file.size()};
  ASSERT_TRUE(first.read_header());
  for (int record = 0; record < 4; ++record)
    ASSERT_TRUE(first.next());
  StringSource rest{std::string_view{file}.substr(first.offset()), 100};
  FileReader second{rest, first.place(), file.size()};
  EXPECT_EQ(std::visit(RecordText{second}, second.next().value()), "3:2@2147483647000");
  Result<FileRecord> record = second.next();
  while (record && !std::holds_alternative<EndRecord>(*record))
    record = second.next();
  EXPECT_TRUE(record);
}

}  // namespace
}  // namespace proa::kv::rdb
