#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "kv/commands/test_support.hpp"

namespace proa::kv {

class ScriptTest : public testing::Test {
 public:
  std::string eval(std::string body) { return redis(Words{"EVAL", std::move(body), "0"}); }
  /// Without the name of the script and the place.
  std::string error_of(std::string body) {
    const std::string reply = eval(std::move(body));
    return reply.substr(0, reply.rfind(" script: "));
  }

  TestStore redis;
};

inline testing::AssertionResult has_part(const std::string& text, const std::string& part) {
  if (text.contains(part)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << text.substr(0, 300) << " lacks " << part;
}

}  // namespace proa::kv
