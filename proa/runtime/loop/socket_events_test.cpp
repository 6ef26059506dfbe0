#include "proa/runtime/loop/socket_events.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <list>
#include <thread>
#include <utility>
#include <vector>

#include "proa/runtime/os/clock.hpp"

namespace proa::detail {
namespace {

/// A watched socket and the other end of its connection.
struct Connection {
  explicit Connection(const std::shared_ptr<SocketEvents>& events) {
    std::array<int, 2> ends = {};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    other = UniqueFd{ends[1]};
    EXPECT_TRUE(socket.open(events, UniqueFd{ends[0]}));
  }
  void receive_a_byte() const { EXPECT_EQ(::write(other.get(), "x", 1), 1); }

  WatchedSocket socket;
  UniqueFd other;
};

class Sockets : public testing::Test {
 protected:
  std::size_t wait() {
    events_->wait();
    return events_->handle();
  }
  Fn<void()> counting() {
    return [this] { ++calls_; };
  }

  std::shared_ptr<SocketEvents> events_ = std::make_shared<SocketEvents>();
  int calls_ = 0;
};

TEST_F(Sockets, CallBackOnceForWhatArrivedBeforeOrAfterTheCall) {
  Connection connection(events_);
  connection.receive_a_byte();
  EXPECT_EQ(events_->check(), 0U);  // no callback waits for it

  connection.socket.when_readable(counting());
  EXPECT_EQ(wait(), 1U);
  EXPECT_EQ(calls_, 1);
  (void)events_->check();  // the byte is still there
  EXPECT_EQ(events_->check(), 0U);
  EXPECT_EQ(calls_, 1);

  connection.socket.when_readable(counting());
  connection.socket.when_writable(counting());
  EXPECT_EQ(wait(), 1U);
  EXPECT_EQ(calls_, 3);
}

TEST_F(Sockets, ReportTheEndOfAConnectionAndThenStaySilent) {
  Connection connection(events_);
  connection.socket.when_readable(counting());
  connection.other = {};
  EXPECT_EQ(wait(), 1U);
  EXPECT_EQ(calls_, 1);
  (void)events_->check();
  (void)events_->check();
  EXPECT_EQ(events_->check(), 0U);
}

// Two are ready, and the callback of the first destroys both.
TEST_F(Sockets, MayBeDestroyedByACallback) {
  std::optional<Connection> first(events_);
  std::optional<Connection> second(events_);
  for (auto* connection : {&first, &second}) {
    (*connection)->receive_a_byte();
    (*connection)->socket.when_writable(counting());
    (*connection)->socket.when_readable([&, this] {
      ++calls_;
      first.reset();
      second.reset();
    });
  }
  EXPECT_EQ(wait(), 2U);
  EXPECT_EQ(calls_, 1);
  EXPECT_FALSE(events_->has_sockets());
}

/// More sockets of low priority are ready than one check handles.
struct BehindManyClients : Sockets {
  static constexpr int kEventsMax = SocketEvents::kEventsMax;

  BehindManyClients() {
    add_ready(kEventsMax + 1);
    for (Connection& client : connections)
      client.socket.lower_priority();
  }
  void add_ready(int count) {
    for (; count > 0; --count) {
      connections.emplace_back(events_).socket.when_readable(counting());
      connections.back().receive_a_byte();
    }
  }

  std::list<Connection> connections;
};

TEST_F(BehindManyClients, AnotherSocketIsCalledAtOnceIfItIsReady) {
  std::vector<char> called;
  Connection readable(events_);
  Connection writable(events_);
  Connection ended(events_);
  readable.socket.when_readable([&] { called.push_back('r'); });
  writable.socket.when_readable([&] { called.push_back('?'); });
  writable.socket.when_writable([&] { called.push_back('w'); });
  ended.socket.when_readable([&] { called.push_back('e'); });
  readable.receive_a_byte();
  ended.other = {};
  EXPECT_EQ(events_->check(), SocketEvents::kEventsMax);
  EXPECT_THAT(called, testing::UnorderedElementsAre('r', 'w', 'e'));
  EXPECT_EQ(calls_, kEventsMax);
  EXPECT_TRUE(events_->is_drained());
}

TEST_F(BehindManyClients, ManyOtherSocketsTakeSeveralChecks) {
  add_ready(kEventsMax + 1);
  (void)events_->check();
  EXPECT_EQ(calls_, 2 * kEventsMax);
  EXPECT_FALSE(events_->is_drained());
  (void)events_->check();
  EXPECT_EQ(calls_, 2 * kEventsMax + 2);
}

TEST_F(BehindManyClients, AnotherSocketMayBeDestroyedByACallback) {
  std::list<Connection> others;
  while (others.size() < 3) {
    others.emplace_back(events_).socket.when_writable([&, this] {
      ++calls_;
      others.clear();
    });
  }
  others.pop_back();
  (void)events_->check();
  EXPECT_EQ(calls_, kEventsMax + 1);
}

TEST_F(Sockets, TellWhenTheFirstIsOpenedAndTheLastIsClosed) {
  events_->when_used(counting());
  std::optional<Connection> first(events_);
  std::optional<Connection> second(events_);
  EXPECT_EQ(calls_, 1);
  first.reset();
  EXPECT_EQ(calls_, 1);
  second.reset();
  EXPECT_EQ(calls_, 2);
}

TEST_F(Sockets, AWakeEndsTheWaitUnderWayOrElseTheNextOne) {
  for (int wake = 0; wake < 3; ++wake) {
    std::thread other([this] { events_->wake(); });
    EXPECT_EQ(wait(), 1U);
    other.join();
  }
  EXPECT_EQ(events_->check(), 0U);
}

TEST_F(Sockets, TheEarliestTimerEndsTheWait) {
  const Instant due = boot_time() + std::chrono::milliseconds{2};
  events_->set_timer(due + std::chrono::hours{1});
  events_->set_timer(due);
  events_->set_timer(due + std::chrono::hours{2});
  EXPECT_EQ(events_->timer_due(), due);
  EXPECT_EQ(wait(), 1U);
  EXPECT_GE(boot_time(), due);
  EXPECT_EQ(events_->timer_due(), Instant::never());

  events_->set_timer(Instant{});  // long ago
  EXPECT_EQ(wait(), 1U);
}

}  // namespace
}  // namespace proa::detail
