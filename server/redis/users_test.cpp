// Goal: a client does only what its user may, also while this server has outdated users.

#include "kv/sha.hpp"
#include "server/redis/failed_logins.hpp"
#include "server/redis/pushes_fixture_test.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr const char* kNoLogin = "-NOAUTH Authentication required.";
constexpr const char* kNoKey = "-NOPERM No permissions to access a key";
constexpr const char* kWrong = "-WRONGPASS invalid username-password pair or user is disabled.";

/// The client `a` is `default`, and `b` is `ann`.
struct WithAnn : PushesTest {
  void SetUp() override {
    expect(a, {{"ACL SETUSER ann on >pw +@all -del ~a* &news.*", "+OK"}});
    expect(b, {{"AUTH ann pw", "+OK"}});
  }
  /// As if a client of another server had sent it, and this one had not applied it yet.
  void change_elsewhere(std::vector<std::string_view> args) {
    replica->outdated_users = replica->store.users();
    kv::BatchWriter writer;
    writer.add({}, args);
    ASSERT_FALSE(replica->apply(writer.take()).value().is_error(0));
  }
  /// The store answers the first batch while the users are outdated.
  std::string say_before_catching_up(Client& client, std::string_view commands) {
    send(client, as_pipeline(commands));
    answer();
    replica->outdated_users = nullptr;
    return say(client, "");
  }
};

TEST_F(WithAnn, CommandsKeysAndChannelsAreChecked) {
  expect(b,
         {{"ACL WHOAMI; SET a1 v; GET b", std::string{"ann +OK "} + kNoKey},
          {"DEL a1", "-NOPERM User ann has no permissions to run the 'del' command"},
          {"PUBLISH news.1 x; PUBLISH other x", ":0 -NOPERM No permissions to access a channel"},
          {"SORT a2 BY b*", "-ERR BY option of SORT denied due to insufficient ACL permissions."},
          {"RESET; ACL WHOAMI; GET b", "+RESET default $-1"}});
}

TEST_F(WithAnn, APipelineKeepsTheOrderOfLoginsAndChanges) {
  expect(c, {{"GET b; AUTH ann pw; GET b", std::string{"$-1 +OK "} + kNoKey},
             {"RESET; GET b; HELLO 2 AUTH ann wrong; GET b",
              std::string{"+RESET $-1 "} + kWrong + " $-1"},
             {"AUTH ann pw", "+OK"},
             {"ACL SETUSER ann ~b; GET b; ACL SETUSER ann resetkeys; GET b",
              std::string{"+OK $-1 +OK "} + kNoKey}});
}

TEST_F(WithAnn, ExecChecksTheQueuedCommandsAgain) {
  expect(b, {{"MULTI; SET b 1; EXEC", std::string{"+OK "} + kNoKey +
                                          " -EXECABORT Transaction discarded because of previous "
                                          "errors."},
             {"MULTI; SET a1 1; INCR a2", "+OK +QUEUED +QUEUED"}});
  expect(a, {{"MULTI; ACL SETUSER ann -incr >more; EXEC", "+OK +QUEUED *1 +OK"}});
  EXPECT_THAT(say(b, "EXEC"), AllOf(StartsWith("-EXECABORT"), HasSubstr("run the 'incr'")));
  expect(b, {{"GET a1; AUTH ann more", "$-1 +OK"},
             {"MULTI; AUTH default x; EXEC",
              "+OK +QUEUED *1 -ERR Command not allowed inside a transaction"}});
}

TEST_F(WithAnn, AClientStaysWhenItsPasswordChangesButNotWhenItsUserIsDeleted) {
  expect(a, {{"ACL SETUSER ann resetpass off", "+OK"}});
  expect(b, {{"GET a1", "$-1"}});
  expect(c, {{"AUTH ann pw", kWrong}});
  expect(a, {{"MULTI; ACL DELUSER ann; ACL SETUSER ann on >new +@all ~*; EXEC",
              "+OK +QUEUED +QUEUED *2 :1 +OK"}});
  EXPECT_TRUE(b.ended);
}

TEST_F(WithAnn, ASubscriberIsDisconnectedBeforeAMessageOfAChannelThatItHasLost) {
  expect(b, {{"SUBSCRIBE news.1", "*3 subscribe news.1 :1"}});
  say(a, "ACL SETUSER ann resetchannels &news.1; PUBLISH news.1 first");
  EXPECT_EQ(heard(b), "*3 message news.1 first");
  say(a, "MULTI; ACL SETUSER ann resetchannels; PUBLISH news.1 second; EXEC");
  EXPECT_EQ(heard(b), "");
  EXPECT_TRUE(b.ended);
}

TEST_F(WithAnn, ATransactionKeepsNoChannelThatIsLostBeforeItsReply) {
  send(b, as_pipeline("MULTI; SET a1 v; SUBSCRIBE news.1; EXEC"));
  say(a, "ACL SETUSER ann resetchannels");
  say(a, "PUBLISH news.1 secret");
  EXPECT_THAT(heard(b), Not(HasSubstr("secret")));
  EXPECT_TRUE(b.ended);
}

TEST_F(WithAnn, AMonitorIsDisconnectedWhenItLosesThatRight) {
  expect(b, {{"MONITOR", "+OK"}});
  say(a, "ACL SETUSER ann -monitor");
  EXPECT_TRUE(b.ended);
}

TEST_F(WithAnn, ABlockedClientWaitsOnWhileItHasItsRights) {
  expect(b, {{"BLPOP a1 0", ""}});
  say(a, "ACL SETUSER ann -get; RPUSH a1 x");
  EXPECT_EQ(heard(b), "*2 a1 x");
  expect(b, {{"BLPOP a1 0", ""}});
  EXPECT_THAT(say(a, "MULTI; ACL SETUSER ann -blpop; RPUSH a1 y; EXEC; LLEN a1"),
              ::testing::EndsWith("*2 +OK :1 :1"));
  EXPECT_TRUE(b.ended);
}

TEST_F(WithAnn, OutdatedRightsChangeNoData) {
  change_elsewhere({"acl", "setuser", "ann", "-set"});
  EXPECT_EQ(say_before_catching_up(b, "SET a1 v"),
            "-NOPERM User ann has no permissions to run the 'set' command");
  expect(b, {{"GET a1", "$-1"}});
}

TEST_F(WithAnn, AChangeThatLeavesTheRightsRepeatsTheBatchOnce) {
  change_elsewhere({"acl", "setuser", "bob"});
  EXPECT_EQ(say_before_catching_up(b, "INCR a1; PING; INCR a1"), ":1 +PONG :2");
}

TEST_F(WithAnn, AClientWithoutAPasswordGetsNoDataOnceDefaultHasOne) {
  const std::string rule = "#" + kv::sha256_of("new");
  change_elsewhere({"acl", "setuser", "default", rule});
  Client& late = connect();
  EXPECT_EQ(say_before_catching_up(late, "GET k"), kNoLogin);
  expect(late, {{"PING; AUTH new; PING", std::string{kNoLogin} + " +OK +PONG"}});
}

TEST_F(WithAnn, OnlyTheSenderAndClientsThatHaveLoggedInStayWhenDefaultGetsAPassword) {
  expect(c, {{"AUTH default new", "+OK"}});
  Client& other = connect();
  expect(a, {{"ACL SETUSER default >new; GET k", "+OK $-1"}});
  expect(c, {{"GET k", "$-1"}});
  expect(other, {{"GET k", kNoLogin}});
}

TEST_F(WithAnn, ALoginFailsWithoutALeader) {
  send(c, "AUTH ann pw\r\n");
  fail_open(refusal(Errc::not_leader, "no leader"));
  EXPECT_THAT(heard(c), StartsWith("-CLUSTERDOWN"));
  expect(c, {{"ACL WHOAMI", "default"}});
}

TEST_F(WithAnn, ClientsAreListedAndKilledByTheirUser) {
  EXPECT_THAT(say(a, "CLIENT LIST ID 2"), HasSubstr(" user=ann "));
  expect(a, {{"CLIENT KILL USER bob; CLIENT KILL USER ann", "-ERR No such user 'bob' :1"}});
  EXPECT_TRUE(b.ended);
  EXPECT_FALSE(c.ended);
}

TEST_F(WithAnn, TheLogOfDenialsCountsEqualOnesTogetherAndHasALimit) {
  say(b, "GET b; DEL a; GET b");
  EXPECT_THAT(say(a, "ACL LOG"),
              AllOf(StartsWith("*2 *20 count :2 reason key context toplevel object b username ann"),
                    HasSubstr("count :1 reason command context toplevel object del")));
  for (int key = 0; key < 130; ++key)
    b.to_send += "GET " + std::to_string(key) + "\r\n";
  settle();
  EXPECT_THAT(say(a, "ACL LOG 1000"), StartsWith("*128 "));
  expect(a, {{"ACL LOG RESET; ACL LOG", "+OK *0"}});
}

TEST_F(WithAnn, NoPasswordReachesAnEntryOrAnotherClient) {
  say(a, "CONFIG SET slowlog-log-slower-than 0");
  expect(c, {{"MONITOR", "+OK"}});
  send(a, "ACL SETUSER bob on >secret\r\n");
  ASSERT_EQ(replica->writes.size(), 1U);
  EXPECT_THAT(std::string{text_of(replica->writes.front().batch)}, Not(HasSubstr("secret")));
  std::string shown = say(a,
                          "ACL SETUSER bob <secret2; ACL SETUSER bob (>secret); AUTH bob secret2;"
                          "HELLO 2 AUTH bob secret2; ACL DRYRUN bob AUTH secret");
  shown += say(a, "SLOWLOG GET; ACL LOG; ACL LIST") + heard(c);
  for (const std::string& line : logger->lines)
    shown += line;
  EXPECT_THAT(shown, AllOf(HasSubstr("(redacted)"), Not(HasSubstr("secret"))));
}

TEST_F(WithAnn, AScriptHasTheRightsOfItsSender) {
  say(a, "ACL SETUSER ann -strlen");
  constexpr std::string_view kReads = R"lua(EVAL_RO "return redis.call('strlen','a1')" 0)lua";
  EXPECT_THAT(say(b, std::string{kReads} + "; AUTH default x; " + std::string{kReads}),
              AllOf(StartsWith("-ERR ACL failure in script: User ann has no permissions to run"),
                    ::testing::EndsWith("+OK :0")));
  EXPECT_THAT(say(a, "ACL LOG"),
              HasSubstr("reason command context lua object strlen username ann"));
}

TEST_F(WithAnn, GenpassGivesAnotherPasswordEachTime) {
  const std::string first = say(a, "ACL GENPASS");
  EXPECT_THAT(first, ::testing::MatchesRegex("[0-9a-f]{64}"));
  EXPECT_NE(say(a, "ACL GENPASS"), first);
  EXPECT_EQ(say(a, "ACL GENPASS 5").size(), 2U);
}

/// The settings of the server have the password `flag`.
struct WithFlag : WholePipelineTest {
  void SetUp() override { start({.access = Access::with_password("flag")}); }
  std::string say(std::string_view commands) {
    Client& client = connect();
    client.received = ask(client, as_pipeline(commands));
    return heard(client);
  }
  void run_for(Duration time) {
    for (const Instant until = scheduler.now() + time; scheduler.now() < until;)
      answer();
  }
};

TEST_F(WithFlag, ItsPasswordStandsForNopass) {
  EXPECT_EQ(say("AUTH flag; ACL SETUSER default +get nopass"), "+OK +OK");
  EXPECT_EQ(say("PING; AUTH default x"), std::string{kNoLogin} + " " + kWrong);
  EXPECT_THAT(say("AUTH flag; ACL LIST"), HasSubstr("#" + kv::sha256_of("flag")));
}

TEST_F(WithFlag, ItsPasswordIsKeptBesideANewOneUntilItIsRemoved) {
  EXPECT_EQ(say("AUTH flag; ACL SETUSER default >new"), "+OK +OK");
  EXPECT_EQ(say("AUTH new; AUTH flag; ACL SETUSER default <flag"), "+OK +OK +OK");
  EXPECT_EQ(say("AUTH new; ACL SETUSER default >third; AUTH flag"),
            std::string{"+OK +OK "} + kWrong);
}

TEST_F(WithFlag, WithoutUsersItNeedsNoLeader) {
  Client& client = connect();
  send(client, "AUTH flag\r\nPING\r\nAUTH wrong\r\n");
  EXPECT_EQ(heard(client), "+OK +PONG");
  fail_open(refusal(Errc::not_leader, "no leader"));
  EXPECT_EQ(heard(client), kWrong);
}

TEST_F(WithFlag, FailuresWaitAcrossConnectionsAndTheRightPasswordDoesNot) {
  Client& first = connect();
  Client& second = connect();
  Client& honest = connect();
  for (int guess = 0; guess < 20; ++guess) {
    first.to_send += "AUTH a" + std::to_string(guess) + "\r\n";
    second.to_send += "HELLO 2 AUTH default b" + std::to_string(guess) + "\r\n";
  }
  run_for(2s);
  send(honest, "AUTH flag\r\n");
  EXPECT_EQ(heard(honest), "+OK");
  const auto answered = [&] { return std::ranges::count(first.received + second.received, '\n'); };
  EXPECT_LT(answered(), 27);
  run_for(3s);
  EXPECT_EQ(answered(), 40);
  EXPECT_LE(logger->lines.size(), 5U);
  EXPECT_THAT(logger->lines.back(), HasSubstr("more failures"));
}

TEST_F(WithFlag, AFailureIsLoggedAsOneLine) {
  say(R"(AUTH "x\n'y\x1b" pw)");
  EXPECT_THAT(logger->lines, ElementsAre(::testing::EndsWith(R"(log in as 'x\x0a\x27y\x1b')")));
}

TEST_F(WithFlag, ManyGuessesThatDoNotWaitStopAllChecksForAWhile) {
  std::string guesses = "AUTH flag; MULTI";
  for (int guess = 0; guess < 700; ++guess)
    guesses += "; AUTH " + std::to_string(guess);
  EXPECT_THAT(say(guesses + "; AUTH flag; EXEC"), ::testing::EndsWith("try again later"));
  run_for(1s);
  EXPECT_EQ(say("AUTH flag"), "+OK");
}

TEST_F(WithFlag, AnOperatorUnlocksTheDefaultUserOnlyForThisMachine) {
  EXPECT_EQ(say("AUTH flag; ACL SETUSER default reset"), "+OK +OK");
  server.reset();
  Access access = Access::with_password("flag");
  access.unlock_default_user();
  start({.access = access});
  EXPECT_EQ(say("AUTH flag"), kWrong);
  const auto others = std::exchange(client_streams, streams.layer(client_runtime, {"127.0.0.1:1"}));
  EXPECT_EQ(say("PING; AUTH flag; ACL SETUSER default on nopass +@all"),
            std::string{kNoLogin} + " +OK +OK");
}

TEST(FailedLogins, OnlyNewGuessesBuildUpABacklog) {
  FailedLogins failures;
  const Instant now = Instant{} + 1h;
  for (int attempt = 0; attempt < 1000; ++attempt) {
    EXPECT_LE(failures.add({"app", "ann"}, "outdated", now), now + FailedLogins::kShortBacklog);
    if (!failures.refuses({"other", "ann"}, now))
      failures.add({"other", "ann"}, std::to_string(attempt), now);
  }
  EXPECT_FALSE(failures.refuses({"app", "ann"}, now));
  EXPECT_TRUE(failures.refuses({"other", "ann"}, now));
  EXPECT_FALSE(failures.refuses({"other", "bob"}, now));
  EXPECT_FALSE(failures.refuses({"other", "ann"}, now + 1s));
}

TEST(FailedLogins, SourcesBeyondTheLimitWaitUntilOthersAreForgotten) {
  FailedLogins failures;
  const Instant now = Instant{} + 1h;
  for (std::size_t host = 0; host < FailedLogins::kSourcesMax; ++host)
    ASSERT_LE(failures.add({std::to_string(host), ""}, "x", now), now);
  EXPECT_EQ(failures.add({"more", ""}, "x", now), now + FailedLogins::kShortBacklog);
  EXPECT_LE(failures.add({"more", ""}, "x", now + 2s), now + 2s);
}

}  // namespace
}  // namespace proa::server
