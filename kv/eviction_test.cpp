#include "kv/eviction.hpp"

#include <gtest/gtest.h>

#include <string>

#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

Eviction one_victim_of(const TestStore& redis) {
  return choose_eviction(redis.store, redis.store.bytes() - 1, wall_time(redis.now));
}

TEST(Eviction, EachPolicyChoosesItsKey) {
  for (const auto& [policy, victim] : {std::pair{"allkeys-lrm", "old"},
                                       {"allkeys-lru", "idle"},
                                       {"allkeys-lfu", "rare"},
                                       {"volatile-ttl", "soon"},
                                       {"volatile-lrm", "rare"}}) {
    TestStore redis;
    ASSERT_EQ(redis(std::string{"config set maxmemory-policy "} + policy), "OK");
    for (const char* const line :
         {"set old v", "set idle v", "set rare v ex 900", "set soon v ex 800"})
      redis(line);
    for (int read = 0; read < 50; ++read)
      redis("mget old idle soon");
    redis.pass(5000);
    redis("mget old soon");
    if (policy != std::string_view{"allkeys-lfu"}) redis("get rare");
    redis.take_events();
    redis.as_entry(one_victim_of(redis).batch);
    EXPECT_EQ(redis.take_events(), std::string{"evicted:"} + victim) << policy;
    EXPECT_EQ(redis.store.figures().evicted_keys, 1U);
  }
}

TEST(Eviction, SparesAKeyThatHasChangedSinceItWasChosen) {
  TestStore redis;
  redis.context.database = 3;
  redis("rpush list a");
  EXPECT_EQ(one_victim_of(redis).keys, 0U);
  redis("config set maxmemory-policy allkeys-random");
  const Eviction outdated = one_victim_of(redis);
  ASSERT_EQ(outdated.keys, 1U);
  redis("rpush list b");
  redis.as_entry(outdated.batch);
  EXPECT_EQ(redis("llen list"), "2");
  redis.as_entry(one_victim_of(redis).batch);
  EXPECT_EQ(redis("llen list"), "0");
}

TEST(ConfigSet, ChangesAllSettingsOrNone) {
  TestStore redis;
  EXPECT_EQ(redis("config set maxmemory 1mb MaxMemory-Policy allkeys-lfu"), "OK");
  EXPECT_EQ(redis("config set maxmemory 5 x"), "-ERR syntax error");
  EXPECT_EQ(redis("config set maxmemory 5 x 1"),
            "-ERR Unknown option or number of arguments for CONFIG SET - 'x'");
  EXPECT_EQ(
      redis("config set maxmemory 5 MAXMEMORY 6"),
      "-ERR CONFIG SET failed (possibly related to argument 'MAXMEMORY') - duplicate parameter");
  redis.reload();
  EXPECT_EQ(redis.store.settings()->memory_max, 1U << 20);
  EXPECT_EQ(redis.store.settings()->policy, EvictionPolicy::allkeys_lfu);
}

}  // namespace
}  // namespace proa::kv
