#include "proa/node/detail/response_sender.hpp"

#include <gtest/gtest.h>

#include <any>
#include <string>

#include "proa/transport/streams/hand_driven.hpp"

namespace proa {
namespace {

/// A response is the size of its encoding.
struct SizeCodec final : ResponseCodec {
  SharedBytes encode(const Applied& applied) override {
    return SharedBytes::take(std::string(std::any_cast<std::size_t>(applied.response), 'x'));
  }
  Result<Applied> decode(const SharedBytes& bytes) override {
    return Applied{.response = bytes.size()};
  }
};

struct FakeConnection final : UnsentAnswers {
  std::size_t bytes() const override { return unsent; }
  void when_sent(Fn<void()> task) override { sent = std::move(task); }
  void send_all() {
    unsent = 0;
    std::exchange(sent, {})();
  }

  std::size_t unsent = 0;
  Fn<void()> sent = {};
};

struct LargeResponses : ::testing::Test {
  static Applied half_a_turn() { return {.response = ResponseSender::kBytesPerTurn / 2}; }

  /// `sent` gets the name, with `?` for an unknown outcome and `!` for a refusal.
  void send(char name, Result<Applied> applied,
            const std::shared_ptr<FakeConnection>& connection = {}) {
    sender->send(connection, std::move(applied),
                 [this, name, connection](const Result<SharedBytes>& answer) {
                   if (answer && connection != nullptr) connection->unsent += answer->size();
                   sent += name;
                   if (!answer) sent += answer.error().outcome == Outcome::unknown ? '?' : '!';
                 });
  }
  void mark_turns(int count) {
    sent += '|';
    if (count > 1) runtime->at_turn_end([this, count] { mark_turns(count - 1); });
  }

  std::shared_ptr<hand::HandRuntime> runtime = std::make_shared<hand::HandRuntime>();
  std::shared_ptr<int> node = std::make_shared<int>();
  std::shared_ptr<ResponseSender> sender =
      std::make_shared<ResponseSender>(runtime, std::make_shared<SizeCodec>(), node);
  std::string sent;
};

TEST_F(LargeResponses, LeaveInOrderInSeveralTurns) {
  for (const char name : {'a', 'b', 'c', 'd', 'e'})
    send(name, half_a_turn());
  send('f', refused(Errc::busy, "the inbox is full"));
  send('g', Applied{.response = std::size_t{1}});
  mark_turns(3);
  runtime->settle();
  send('h', half_a_turn());
  EXPECT_EQ(sent, "ab|cd|ef!g|h");
  runtime->settle();
}

TEST_F(LargeResponses, DoNotHoldUpThoseOfAnotherFollower) {
  for (const char name : {'a', 'b', 'c', 'd', 'e', 'f'})
    send(name, half_a_turn());
  send('x', half_a_turn(), std::make_shared<FakeConnection>());
  mark_turns(3);
  runtime->settle();
  EXPECT_EQ(sent, "ab|cdx|ef|");
}

TEST_F(LargeResponses, WaitUntilTheirConnectionHasSentTheEarlierOnes) {
  const auto slow = std::make_shared<FakeConnection>();
  for (const char name : {'a', 'b', 'c', 'd', 'e'})
    send(name, half_a_turn(), slow);
  runtime->settle();
  send('x', half_a_turn());
  EXPECT_EQ(sent, "abx");
  slow->send_all();
  send('f', Applied{.response = std::size_t{1}}, slow);
  runtime->settle();
  EXPECT_EQ(sent, "abxcd");
  slow->send_all();
  runtime->settle();
  EXPECT_EQ(sent, "abxcdef");
}

TEST_F(LargeResponses, HaveAnUnknownOutcomeIfTheNodeEndsWhileTheyWait) {
  for (const char name : {'a', 'b', 'c'})
    send(name, half_a_turn());
  send('d', refused(Errc::busy, "the inbox is full"));
  node.reset();
  sender.reset();
  runtime->settle();
  EXPECT_EQ(sent, "abc?d!");
}

}  // namespace
}  // namespace proa
