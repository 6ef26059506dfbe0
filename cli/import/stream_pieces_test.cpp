#include "cli/import/stream_pieces.hpp"

#include <gtest/gtest.h>

#include "kv/commands/test_support.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::cli {
namespace {

std::string stream_of(std::initializer_list<std::string_view> lines) {
  std::string bytes;
  for (const std::string_view text : lines) {
    const kv::Words words = kv::words_of(text);
    bytes += resp::encode_request({words.begin(), words.end()});
  }
  return bytes;
}

/// Each piece in brackets, and each write after its database.
std::string text_of_pieces(StreamPieces& pieces, std::uint64_t* offset = nullptr) {
  std::string text;
  while (const std::optional<StreamPiece> piece = pieces.next()) {
    if (offset != nullptr) *offset = piece->offset;
    text += "[" + (piece->function.empty() ? "" : piece->function.at(1));
    kv::Batch batch;
    EXPECT_TRUE(batch.decode(piece->writes));
    for (const kv::Batch::Step& step : batch.steps) {
      text += std::to_string(step.context.database);
      for (const std::string_view word : batch.args_of(step))
        text.append(" ").append(word);
      text += ';';
    }
    text += ']';
  }
  return text;
}

TEST(StreamPieces, HaveTheWritesWithTheirDatabasesAndCountAllBytes) {
  const std::string bytes =
      stream_of({"SET a 1", "PING", "SELECT 2", "REPLCONF GETACK *", "FUNCTION FLUSH",
                 "PUBLISH c m", "PFCOUNT p", "SCRIPT FLUSH"});
  StreamPieces pieces{100, 7};
  pieces.add(bytes + "\n*1\r\n$4\r\nPI", {});
  std::uint64_t offset = 0;
  EXPECT_EQ(text_of_pieces(pieces, &offset), "[7 set a 1;][FLUSH][2 publish c m;]");
  EXPECT_EQ(offset, 100 + bytes.size() + 1);
  EXPECT_EQ(pieces.problem(), "");
}

TEST(StreamPieces, NeverEndInsideATransaction) {
  StreamPieces pieces{0, 0};
  for (const char byte : stream_of({"DEL x", "MULTI", "INCR a", "SELECT 1", "DECR b", "EXEC"}))
    pieces.add({&byte, 1}, {});
  EXPECT_EQ(text_of_pieces(pieces), "[0 del x;][0 incr a;1 decr b;]");
}

TEST(StreamPieces, EndBeforeTheTransactionWithACommandThatProaLacks) {
  StreamPieces pieces{0, 0};
  pieces.add(stream_of({"DEL x", "MULTI", "DEL y", "JSON.SET k $ 1", "EXEC", "DEL z"}), {});
  EXPECT_EQ(text_of_pieces(pieces), "[0 del x;]");
  EXPECT_EQ(pieces.problem(),
            "the source has sent the command 'JSON.SET' with 'k', which Proa cannot follow");
}

TEST(StreamPieces, RefuseAWriteToADatabaseAbove15) {
  StreamPieces pieces{0, 0};
  pieces.add(stream_of({"SELECT 16", "PUBLISH c m", "DEL x"}), {});
  EXPECT_EQ(text_of_pieces(pieces), "[0 publish c m;]");
  EXPECT_TRUE(pieces.problem().contains("database 16"));
}

TEST(StreamPieces, RefuseAnArgumentAboveTheLimitBeforeItHasArrived) {
  StreamPieces pieces{0, 0};
  pieces.add("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$40000000\r\nv", {});
  EXPECT_TRUE(pieces.problem().contains("above 32 MiB"));
}

TEST(StreamPieces, TurnTheLifetimesOfRedis6IntoDeadlines) {
  StreamPieces pieces{0, 0};
  pieces.add(stream_of({"EXPIRE k 2", "PEXPIRE k 2", "SETEX k 2 v", "SET k ex NX px 2",
                        "SET k v IFEQ ex PXAT 5", "RESTORE k 2 d", "RESTORE k 2 d ABSTTL"}),
             {1000});
  EXPECT_EQ(text_of_pieces(pieces),
            "[0 pexpireat k 3000;0 pexpireat k 1002;0 set k v PXAT 3000;0 set k ex NX PXAT 1002;"
            "0 set k v IFEQ ex PXAT 5;0 restore k 1002 d ABSTTL;0 restore k 2 d ABSTTL;]");
}

}  // namespace
}  // namespace proa::cli
