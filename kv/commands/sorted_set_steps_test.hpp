#pragma once

#include <gtest/gtest.h>

#include <initializer_list>
#include <string_view>

#include "kv/commands/test_support.hpp"

namespace proa::kv {

/// A command with the reply and the events of Redis 8.8.
struct RecordedStep {
  std::string_view command = {};
  std::string_view reply = {};
  std::string_view events = {};
};

inline void expect_recorded(TestStore& store, std::initializer_list<RecordedStep> steps) {
  for (const RecordedStep& step : steps) {
    EXPECT_EQ(store(step.command), step.reply) << step.command;
    EXPECT_EQ(store.take_events(), step.events) << step.command;
  }
  store.reload();
}

}  // namespace proa::kv
