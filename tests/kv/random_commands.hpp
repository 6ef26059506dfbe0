#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/syntax.hpp"
#include "kv/commands/test_support.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {

/// Makes commands from the syntax in their rows, on few keys and elements so that they meet. Some
/// have a wrong argument. Deadlines have passed or are hours away, and no two are close.
class RandomCommands {
 public:
  RandomCommands(std::uint64_t seed, UnixTime now) : random_(seed), now_(now) {}

  /// Mostly of this group, and otherwise on keys of any type.
  Words next(Group group);
  Words of(const Command& row);
  /// Adds so many elements to a key of this group that it changes its form. Empty: it has none.
  Words filling(Group group);

 private:
  std::string one_of(std::initializer_list<std::string_view> texts);
  void add(const std::vector<SyntaxPart>& parts, Words& words);
  void add_once(const SyntaxPart& part, Words& words);
  void spoil(Words& words);
  std::string key();
  std::string integer(const SyntaxPart& part);
  std::string time(std::string_view name, bool is_absolute);
  std::string number(std::string_view name);
  std::string text(std::string_view name);
  std::string bound();
  std::string stream_id(std::string_view name);

  Random random_;
  UnixTime now_;
  const Command* row_ = nullptr;
  Group group_ = Group::generic;  ///< of most keys
  bool is_by_member_ = false;     ///< the bounds of this command
  std::uint64_t last_id_ = 0;
  std::uint64_t streams_ = 0;  ///< keys of this command, which need an id each
};

}  // namespace proa::kv
