#include "proa/store/peers_json.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace proa {
namespace {

using testing::HasSubstr;

TEST(PeersJson, NamesServersWithAndWithoutAVote) {
  const auto configuration = parse_peers_json(R"([
    {"id": "adf4238a", "address": "10.1.0.1:8300", "non_voter": false},
    {"id": "8b6dda82", "address": "10.1.0.2:8300"},
    {"id": "97e17742", "address": "10.1.0.3:8300", "non_voter": true}])");
  ASSERT_TRUE(configuration) << to_string(configuration.error());
  const std::vector<Server> expected{
      {.id = {"adf4238a"}, .address = {"10.1.0.1:8300"}},
      {.id = {"8b6dda82"}, .address = {"10.1.0.2:8300"}},
      {.suffrage = Suffrage::nonvoter, .id = {"97e17742"}, .address = {"10.1.0.3:8300"}}};
  EXPECT_EQ(configuration->servers, expected);
}

TEST(PeersJson, HasItsKeysInUpperOrLowerCaseAsGoReadsThem) {
  const auto configuration = parse_peers_json(R"([
    {"ID": "a", "Address": "a:1"}, {"id": "b", "address": "b:1", "Non_Voter": true}])");
  ASSERT_TRUE(configuration) << to_string(configuration.error());
  const std::vector<Server> expected{
      {.id = {"a"}, .address = {"a:1"}},
      {.suffrage = Suffrage::nonvoter, .id = {"b"}, .address = {"b:1"}}};
  EXPECT_EQ(configuration->servers, expected);
}

TEST(PeersJson, MayListAddressesOnly) {
  const auto configuration = parse_peers_json(R"(["127.0.0.1:123", "127.0.0.2:123"])");
  ASSERT_TRUE(configuration) << to_string(configuration.error());
  const std::vector<Server> expected{{.id = {"127.0.0.1:123"}, .address = {"127.0.0.1:123"}},
                                     {.id = {"127.0.0.2:123"}, .address = {"127.0.0.2:123"}}};
  EXPECT_EQ(configuration->servers, expected);
}

TEST(PeersJson, MayBeSavedAsOnWindows) {
  EXPECT_EQ(parse_peers_json("\xEF\xBB\xBF[\r\n\"a:1\"\r\n]\r\n").value(),
            parse_peers_json(R"(["a:1"])").value());
}

TEST(PeersJson, IsRefusedWithTheReason) {
  const auto says = [](std::string_view text) {
    const auto configuration = parse_peers_json(text);
    EXPECT_FALSE(configuration) << text;
    if (configuration) return std::string{};
    EXPECT_EQ(configuration.error().code, Errc::invalid_config);
    return configuration.error().detail;
  };
  EXPECT_THAT(says("null"), HasSubstr("voter"));
  EXPECT_THAT(says("[]"), HasSubstr("voter"));
  EXPECT_THAT(says(""), HasSubstr("not valid JSON"));
  EXPECT_THAT(says("[\n\"a:1\",\n]\n"), HasSubstr("not valid JSON in line 3"));
  EXPECT_THAT(says("[\"a:1\"]\n[]"), HasSubstr("not valid JSON in line 2"));
  EXPECT_THAT(says(R"({"id": "a"})"), HasSubstr("not a list"));
  EXPECT_THAT(says("[7]"), HasSubstr("neither an object nor an address"));
  EXPECT_THAT(says(R"([{"id": 7, "address": "a:1"}])"), HasSubstr("id is not a text"));
  EXPECT_THAT(says(R"([{"id": "a", "address": "a:1", "non_voter": "no"}])"),
              HasSubstr("non_voter"));
  EXPECT_THAT(says(R"([{"id": "a", "address": "a:1"}, {"id": "a", "address": "b:1"}])"),
              HasSubstr("a"));
}

}  // namespace
}  // namespace proa
