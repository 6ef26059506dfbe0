#include <gtest/gtest.h>

#include <chrono>
#include <cstring>
#include <memory>
#include <string>

#include "proa/transport/streams/backoff.hpp"
#include "proa/transport/streams/chunk_pool.hpp"
#include "proa/transport/streams/receive_buffer.hpp"
#include "proa/transport/streams/send_queue.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;
using Taken = ReceiveBuffer::Taken;

// ---- ReceiveBuffer ----

void receive(ReceiveBuffer& buffer, std::string_view text) {
  while (!text.empty()) {
    const std::span<std::byte> space = buffer.space();
    const std::size_t size = std::min(space.size(), text.size());
    std::memcpy(space.data(), text.data(), size);
    buffer.received(size);
    text.remove_prefix(size);
  }
}

TEST(ReceiveBuffer, KeepsBytesThatAreInUse) {
  ReceiveBuffer buffer(64);
  receive(buffer, "first");
  const SharedBytes kept = buffer.unread();
  buffer.take(5, Taken::kept);
  for (int i = 0; i < 100; ++i) {
    receive(buffer, "other bytes");
    buffer.take(11, Taken::copied);
  }
  EXPECT_EQ(text_of(kept), "first");
}

TEST(ReceiveBuffer, ReusesMemoryThatIsNotInUse) {
  ReceiveBuffer buffer(64);
  const std::byte* memory = buffer.space().data();
  for (int i = 0; i < 100; ++i) {
    receive(buffer, "heartbeat");
    buffer.take(9, Taken::copied);
  }
  EXPECT_EQ(buffer.space().data(), memory);
}

TEST(ChunkPool, ReusesReleasedMemory) {
  ChunkPool pool;
  const std::byte* memory = pool.take(5000).memory.get();
  const auto other =
      std::make_unique<std::byte[]>(5000);  // would get the memory if the pool had freed it

  EXPECT_EQ(pool.take(4000).memory.get(), memory);
  EXPECT_NE(pool.take(1000).memory.get(), memory);  // too large for that
}

TEST(ChunkPool, MayBeDestroyedBeforeItsChunks) {
  ChunkPool::Chunk chunk = ChunkPool{}.take(100);
  chunk.memory[99] = std::byte{1};
  chunk.memory.reset();
}

TEST(ReceiveBuffer, MovesAnIncompleteMessageToALargerChunk) {
  ReceiveBuffer buffer(64);
  std::string all;
  for (int i = 0; i < 1000; ++i) {
    receive(buffer, "0123456789");
    all += "0123456789";
    ASSERT_EQ(text_of(buffer.unread()), all);
  }
  buffer.take(5000, Taken::kept);
  EXPECT_EQ(text_of(buffer.unread()), std::string_view{all}.substr(5000));
}

TEST(ReceiveBuffer, TakesMemoryInProportionToTheReceivedBytes) {
  ReceiveBuffer buffer(64);
  std::size_t arrived = 0;
  for (int i = 0; i < 10000; ++i) {
    receive(buffer, "0123456789");
    arrived += 10;
    ASSERT_LE(buffer.space().size(), 4 * arrived + 64);
  }
}

TEST(ReceiveBuffer, HasRoomForTheNextBurstInOneRead) {
  ReceiveBuffer buffer(64);
  for (int i = 0; i < 20; ++i) {
    if (i > 0) {
      EXPECT_GE(buffer.space().size(), 5000U);
    }
    receive(buffer, std::string(5000, 'x'));
    buffer.take(5000, Taken::kept);
  }
}

TEST(ReceiveBuffer, ReleasesALargeChunkOnceItIsEmpty) {
  ReceiveBuffer buffer(64);
  const std::size_t bytes = std::size_t{9} << 20;
  receive(buffer, std::string(bytes, 'x') + "rest");
  const std::weak_ptr chunk = buffer.unread().owner();
  buffer.take(bytes, Taken::kept);
  EXPECT_EQ(text_of(buffer.unread()), "rest");

  buffer.take(4, Taken::kept);
  EXPECT_TRUE(chunk.expired());
  receive(buffer, "next");
  EXPECT_EQ(text_of(buffer.unread()), "next");
}

TEST(ReceiveBuffer, KeepsItsChunkBetweenMessagesOfAboutAMebibyte) {
  ReceiveBuffer buffer(64);
  const std::string message(1'200'000, 'x');
  for (int i = 0; i < 10; ++i) {
    receive(buffer, message);
    const std::weak_ptr chunk = buffer.unread().owner();
    buffer.take(message.size(), Taken::kept);
    EXPECT_FALSE(chunk.expired());
  }
}

TEST(ReceiveBuffer, ShrinksOnlyWithoutUnreadBytes) {
  ReceiveBuffer buffer(64);
  receive(buffer, std::string(5000, 'x') + "rest");
  SharedBytes taken = buffer.unread();
  const std::weak_ptr chunk = taken.owner();
  buffer.take(5000, Taken::kept);
  buffer.shrink();
  EXPECT_EQ(text_of(buffer.unread()), "rest");

  buffer.take(4, Taken::kept);
  buffer.shrink();
  receive(buffer, "next");
  EXPECT_TRUE(text_of(taken).ends_with("xrest"));
  taken = {};
  EXPECT_TRUE(chunk.expired());
  EXPECT_EQ(text_of(buffer.unread()), "next");
}

TEST(ChunkPool, KeepsNoLargeChunk) {
  constexpr std::size_t kMebibyte = std::size_t{1} << 20;
  ChunkPool pool;
  pool.take(4 * kMebibyte).memory.reset();
  pool.take(9 * kMebibyte).memory.reset();

  EXPECT_EQ(pool.take(8 * kMebibyte).bytes, 8 * kMebibyte);
  EXPECT_EQ(pool.take(3 * kMebibyte).bytes, 4 * kMebibyte);
}

// ---- SendQueue ----

wire::EncodedMessage message_of(std::string_view text, std::size_t piece_bytes) {
  wire::EncodedMessage message{.bytes = text.size(), .framing = SharedBytes::copy_of(text)};
  for (ByteView rest = message.framing.view(); !rest.empty();) {
    const std::size_t size = std::min(piece_bytes, rest.size());
    message.pieces.push_back(rest.first(size));
    rest = rest.subspan(size);
  }
  return message;
}

/// Takes at most `per_call` bytes a call and `in_all` bytes in total.
struct Sink final : Stream {
  Result<std::size_t> read_some(std::span<std::byte>) override { return std::size_t{0}; }
  Result<std::size_t> write_some(std::span<const ByteView> pieces) override {
    ++calls;
    std::size_t size = 0;
    for (const ByteView piece : pieces) {
      const std::size_t part = std::min({piece.size(), per_call - size, in_all});
      text += text_of(piece.first(part));
      size += part;
      in_all -= part;
    }
    return size;
  }
  void when_readable(Fn<void()>) override {}
  void when_writable(Fn<void()>) override {}
  std::string remote() const override { return "sink"; }

  std::string text = {};
  std::size_t calls = 0;
  std::size_t per_call = SIZE_MAX;
  std::size_t in_all = 1'000'000'000;
};

TEST(SendQueue, WritesAllMessagesInOneCall) {
  SendQueue queue;
  Sink sink;
  for (const char* text : {"one", "two", "", "three"})
    queue.push(message_of(text, 2));
  EXPECT_EQ(queue.bytes(), 11U);
  ASSERT_TRUE(queue.write_to(sink));
  EXPECT_EQ(sink.text, "onetwothree");
  EXPECT_EQ(sink.calls, 1U);
  EXPECT_TRUE(queue.empty());
}

TEST(SendQueue, ContinuesAfterEveryShortWrite) {
  for (std::size_t pieces = 1; pieces <= 12; ++pieces) {
    for (std::size_t step = 1; step <= 12; ++step) {
      SendQueue queue;
      Sink sink;
      sink.in_all = 0;
      queue.push(message_of("one", pieces));
      queue.push(message_of("twentytwo", pieces));
      for (int i = 0; i < 20; ++i) {
        sink.in_all = step;
        ASSERT_TRUE(queue.write_to(sink));
      }
      EXPECT_EQ(sink.text, "onetwentytwo");
      EXPECT_EQ(queue.bytes(), 0U);
    }
  }
}

TEST(SendQueue, RepeatsTheCallUntilTheStreamIsFull) {
  SendQueue queue;
  Sink sink;
  sink.per_call = 4;
  queue.push(message_of("0123456789", 3));
  ASSERT_TRUE(queue.write_to(sink));
  EXPECT_EQ(sink.text, "0123456789");
}

// ---- Backoff ----

TEST(Backoff, DoublesUpToItsLimitAndIsShortenedAtRandom) {
  Backoff backoff(10ms, 500ms, Random{7});
  EXPECT_FALSE(backoff.failing());
  EXPECT_EQ(backoff.failed(), 0ms);
  Duration longest = 10ms;
  for (int i = 0; i < 10; ++i) {
    const Duration pause = backoff.failed();
    EXPECT_LE(pause, longest);
    EXPECT_GE(pause, longest / 2);
    longest = std::min<Duration>(longest * 2, 500ms);
  }
  backoff.succeeded();
  EXPECT_FALSE(backoff.failing());
  EXPECT_EQ(backoff.failed(), 0ms);
}

}  // namespace
}  // namespace proa
