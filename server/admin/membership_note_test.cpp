#include "server/admin/membership_note.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace proa::server {
namespace {

using ::testing::HasSubstr;

const Server kSelf{.id = {"n1#1"}, .address = {"h1:1"}};
const Server kOther{.id = {"n2#2"}, .address = {"h2:1"}};
const std::vector<ListedServer> kList{{"n2", {"h2:1"}}, {"n1", {"h1:1"}}};

TEST(MembershipNote, IsEmptyIfTheServerIsListedAsItWasStarted) {
  EXPECT_EQ(membership_note({{kSelf, kOther}}, kSelf, kList), "");
  EXPECT_EQ(membership_note({}, kSelf, kList), "");
  EXPECT_EQ(membership_note({{kSelf}}, kSelf, {}), "");
}

TEST(MembershipNote, SaysThatTheServerWasRemovedAndHowToAddIt) {
  const std::string note = membership_note({{kOther}}, kSelf, kList);
  EXPECT_THAT(note, HasSubstr("was removed"));
  EXPECT_THAT(note, HasSubstr("proa member add h1:1"));
}

TEST(MembershipNote, NamesBothAddressesOfAServerThatMoved) {
  Server moved = kSelf;
  moved.address = {"h9:1"};
  const std::string note = membership_note({{kSelf, kOther}}, moved, kList);
  EXPECT_THAT(note, HasSubstr("knows it as h1:1"));
  EXPECT_THAT(note, HasSubstr("proa member add h9:1"));
}

// `proa member add` would be refused: two members cannot have one address.
TEST(MembershipNote, AdvisesAnUnusedAddressIfAnotherMemberHasTheNewOne) {
  Server moved = kSelf;
  moved.address = kOther.address;
  const std::string note = membership_note({{kSelf, kOther}}, moved, kList);
  EXPECT_THAT(note, HasSubstr("n2#2 is listed with this address"));
  EXPECT_THAT(note, HasSubstr("an address that no member has"));
}

TEST(MembershipNote, ShowsTheMembersIfTheListDiffers) {
  EXPECT_THAT(membership_note({{kSelf}}, kSelf, kList), HasSubstr("the members are n1=h1:1,"));
}

TEST(MembershipNote, WarnsIfTheListHasOnlyThisServerOfSeveral) {
  const std::vector<ListedServer> alone{{"n1", {"h1:1"}}};
  EXPECT_EQ(membership_note({{kSelf}}, kSelf, alone), "");
  const std::string note = membership_note({{kSelf, kOther}}, kSelf, alone);
  EXPECT_THAT(note, HasSubstr("only while another member runs"));
  EXPECT_THAT(note, HasSubstr("change --cluster to n1=h1:1,n2=h2:1"));
}

}  // namespace
}  // namespace proa::server
