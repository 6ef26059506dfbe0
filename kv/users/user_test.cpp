#include "kv/users/user.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kv/commands/test_support.hpp"
#include "kv/sha.hpp"
#include "kv/users/logged_setuser.hpp"
#include "kv/users/rights.hpp"

// tests/redis/users_comparison_test.py compares rules and checks with those of Redis.

namespace proa::kv {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

struct StoredUsers : ::testing::Test {
  /// As a server sends it.
  std::string set(const Words& name_and_rules) {
    std::vector<std::string_view> args{"acl", "setuser"};
    args.insert(args.end(), name_and_rules.begin(), name_and_rules.end());
    const auto logged = logged_setuser(args, store_commands());
    return logged ? store(*logged) : "-" + logged.error().detail;
  }
  std::string set(std::string_view line) { return set(words_of(line)); }
  std::shared_ptr<const User> user(std::string_view name) {
    cache.set_texts(store.store.users());
    return cache.find(name);
  }
  std::string check(std::string_view name, const Words& words) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    const auto denial = denial_of(*user(name), *store_commands().find(args), args);
    return denial ? denial->text(name, /*names_object=*/true) : "OK";
  }
  std::string check(std::string_view name, std::string_view line) {
    return check(name, words_of(line));
  }

  TestStore store;
  UserCache cache;
};

TEST_F(StoredUsers, AUserIsChangedByAllRulesOfACommandOrByNone) {
  ASSERT_EQ(set("ann on >a ~* +get"), "OK");
  const std::uint64_t digest = store.digest();
  EXPECT_THAT(set("ann off +set ~more"), HasSubstr("'~more': Adding a pattern after the *"));
  EXPECT_THAT(set("bob on <never"), HasSubstr("does not exist"));
  EXPECT_EQ(set("ann on"), "OK");
  EXPECT_EQ(store("acl deluser ann default"), "-ERR The 'default' user cannot be removed");
  EXPECT_EQ(store.digest(), digest);
}

TEST_F(StoredUsers, OddPatternsMeanTheSameAfterASnapshot) {
  ASSERT_EQ(set({"ann", "%RW~*", "~a)", "~", "(~b) &( +get|c) ~d)", "(+set)"}), "OK");
  store.reload();
  EXPECT_EQ(user("ann")->rules(),
            "off sanitize-payload %RW~* ~a) ~ resetchannels -@all "
            "(~b) ~d resetchannels &( -@all +get|c)) (resetchannels -@all +set)");
}

TEST_F(StoredUsers, TheStoreTakesNamesThatItDoesNotKnowButNoClearPassword) {
  EXPECT_THAT(set("ann +later"), HasSubstr("Unknown command"));
  EXPECT_EQ(store("acl setuser ann +later +@later ~*"), "OK");
  EXPECT_THAT(check("ann", "get k"), HasSubstr("no permissions to run"));
  EXPECT_THAT(store("acl setuser ann >clear"), HasSubstr("'(redacted)': Syntax error"));
}

TEST_F(StoredUsers, NoErrorShowsAPasswordOrItsHash) {
  for (const char* rules : {"ann <secret", "ann (>secret)", "ann (+get >secret)", "ann (>secret",
                            "ann #secret", "ann (+get <secret"}) {
    EXPECT_THAT(set(rules), ::testing::AllOf(StartsWith("-ERR"), Not(HasSubstr("secret")),
                                             Not(HasSubstr(sha256_of("secret").substr(0, 8)))));
  }
}

TEST_F(StoredUsers, NoUserCanTakeOrDeleteTheVersion) {
  ASSERT_EQ(set("ann"), "OK");
  EXPECT_THAT(store(Words{"acl", "setuser", std::string{kUsersVersionName}}), StartsWith("-ERR"));
  EXPECT_EQ(store(Words{"acl", "deluser", std::string{kUsersVersionName}, "ann"}), "1");
  EXPECT_EQ(user(kUsersVersionName), nullptr);
  EXPECT_EQ(cache.version(), 2U);
  EXPECT_THAT(cache.names(), ::testing::ElementsAre("default"));
}

TEST_F(StoredUsers, NamesRulesAndUsersHaveLimits) {
  EXPECT_THAT(set(Words{""}), HasSubstr("1 to 256 bytes"));
  EXPECT_THAT(set(Words{std::string(kUserNameBytesMax + 1, 'a')}), HasSubstr("1 to 256 bytes"));
  Words many{"ann"};
  for (std::size_t key = 0; key < kRulesMax; ++key)
    many.push_back("~" + std::to_string(key));
  ASSERT_EQ(set(many), "OK");
  EXPECT_THAT(set("ann ~more"), HasSubstr("at most 1024 rules"));
  ASSERT_EQ(set({"bob", "~" + std::string(kUserBytesMax / 2, 'a')}), "OK");
  EXPECT_THAT(set({"bob", "~" + std::string(kUserBytesMax / 2, 'b')}), HasSubstr("at most 64 KiB"));
  std::vector<Words> others;
  while (others.size() < kUsersMax - 2)
    others.push_back({"acl", "setuser", std::to_string(others.size())});
  EXPECT_FALSE(store.run(others).is_error(others.size() - 1));
  EXPECT_THAT(set("more"), HasSubstr("at most 10000 users"));
  EXPECT_EQ(set("default -del"), "OK");
}

TEST_F(StoredUsers, SortReadsOtherKeysOnlyForASelectorThatMayReadAll) {
  ASSERT_EQ(set("ann +sort ~a* (+get ~*)"), "OK");
  EXPECT_EQ(check("ann", "sort a by nosort store get"),
            "User ann has no permissions to access the 'get' key");
  EXPECT_EQ(check("ann", "sort a by get store a2"), "OK");
  EXPECT_THAT(check("ann", "sort a by a*"), StartsWith("BY option of SORT denied"));
  EXPECT_THAT(check("ann", "sort a limit 0 1 get a*"), StartsWith("GET option of SORT denied"));
  ASSERT_EQ(set("ann %R~*"), "OK");
  EXPECT_EQ(check("ann", "sort a by b* get c*"), "OK");
}

TEST_F(StoredUsers, PatternsThatTakeLongRefuseTheCommand) {
  ASSERT_EQ(set({"ann", "+get", "~*" + std::string(1000, 'a') + "b"}), "OK");
  EXPECT_THAT(check("ann", {"get", std::string(60'000, 'a') + "b"}), HasSubstr("take too long"));
}

TEST(ScriptRights, FollowTheDefinitions) {
  const std::vector<std::string_view> args{"get", "k"};
  const Command& get = *store_commands().find(args);
  Definitions definitions;
  ScriptRights rights;
  EXPECT_EQ(rights.refusal_of(definitions, "default", get, args), "");
  EXPECT_EQ(rights.refusal_of(definitions, "ann", get, args),
            "User ann has no permissions to run the 'get' command");
  definitions.set(Defined::user, "ann", "1\n+get\n~a");
  EXPECT_EQ(rights.refusal_of(definitions, "ann", get, args), "No permissions to access a key");
  definitions.set(Defined::user, "ann", "1\n+get\n~k");
  EXPECT_EQ(rights.refusal_of(definitions, "ann", get, args), "");
  definitions.set(Defined::user, "ann", "1\n+get\n~k\ndamaged");
  EXPECT_NE(rights.refusal_of(definitions, "ann", get, args), "");
}

}  // namespace
}  // namespace proa::kv
