#include "kv/data/hash.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

using HashModel = std::map<std::string, std::pair<std::string, std::int64_t>>;

HashModel fields_at(const Hash& hash, UnixTime now) {
  HashModel fields;
  hash.for_each(now, [&](const Hash::Field& field) {
    fields[std::string(field.name)] = {std::string(field.value), field.deadline.milliseconds};
    return true;
  });
  return fields;
}

void change_at_random(Hash& hash, HashModel& model, Random& random, UnixTime now) {
  const std::string name = std::to_string(random.below(1500));
  const std::string value(random.below(10), random.percent(50) ? '\xF5' : 'v');
  const std::int64_t deadline =
      random.percent(50) ? 0 : now.milliseconds + static_cast<std::int64_t>(random.between(1, 30));
  if (random.percent(15)) {
    EXPECT_EQ(hash.erase(name, now), model.erase(name) == 1);
  } else if (model.contains(name) && random.percent(50)) {
    hash.set_deadline(name, {deadline});
    model[name].second = deadline;
  } else {
    EXPECT_EQ(hash.set({name, value, {deadline}}, now), !model.contains(name));
    model[name] = {value, deadline};
  }
}

TEST(HashFields, BehaveAsAMapWhetherOrNotExpiredOnesAreErased) {
  Random random{1};
  Hash hash;
  HashModel model;
  for (UnixTime now = {1}; now < UnixTime{100}; ++now.milliseconds) {
    const std::size_t expired = std::erase_if(
        model, [&](const auto& field) { return field.second.second == now.milliseconds; });
    EXPECT_EQ(hash.has_deadline_between({now.milliseconds - 1}, now), expired > 0);
    const std::uint64_t due = hash.size() - model.size();
    EXPECT_EQ(hash.erase_due(now, 5), std::min<std::uint64_t>(due, 5));
    for (int i = 0; i < 40; ++i)
      change_at_random(hash, model, random, now);
    ASSERT_EQ(hash.size(now), model.size());
    ASSERT_EQ(fields_at(hash, now), model);
  }
  EXPECT_EQ(hash.encoding(), "hashtable");
}

TEST(HashFields, KeepTheirRemainingTimeWhenDeadlinesMoveBack) {
  Hash hash;
  hash.set({"a", "1", {50}}, {});
  hash.set({"b", "2", {500}}, {});
  const Hash copy = hash;
  hash.move_deadlines_back(100);
  EXPECT_EQ(fields_at(hash, {}), (HashModel{{"a", {"1", 1}}, {"b", {"2", 400}}}));
  EXPECT_FALSE(hash.has_expired({399}));
  EXPECT_TRUE(hash.has_expired({400}));
  EXPECT_EQ(copy.first_deadline(), UnixTime{50});
}

}  // namespace
}  // namespace proa::kv
