#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "kv/batch.hpp"

namespace proa::server {

/// Empties a vector or string. It keeps a little memory for its next use.
template <class Container>
void clear_for_reuse(Container& container) {
  constexpr std::size_t kKeptBytesMax = 2048;
  container.clear();
  if (container.capacity() * sizeof(typename Container::value_type) > kKeptBytesMax)
    container.shrink_to_fit();
}

/// Commands whose arguments stay where they were received.
class HeldCommands {
 public:
  using Step = kv::Batch::Step;
  using Owner = std::shared_ptr<const void>;

  void add(const kv::Command& row, kv::Context context, kv::Args args, const Owner& owner) {
    add_step(row, context, args);
    hold(owner);
  }
  void add(const HeldCommands& others) {
    for (const Step& step : others.steps_)
      add_step(*step.command, step.context, others.args_of(step));
    for (const Owner& owner : others.owners_)
      hold(owner);
  }
  void clear() {
    clear_for_reuse(steps_);
    clear_for_reuse(arguments_);
    clear_for_reuse(owners_);
  }

  std::size_t size() const { return steps_.size(); }
  std::span<const Step> steps() const { return steps_; }
  kv::Args args_of(const Step& step) const {
    return std::span{arguments_}.subspan(step.first, step.count);
  }
  /// Without the bytes of the arguments.
  std::size_t memory() const {
    return steps_.size() * sizeof(Step) + arguments_.size() * sizeof(std::string_view);
  }

 private:
  void add_step(const kv::Command& row, kv::Context context, kv::Args args) {
    steps_.push_back({.command = &row,
                      .context = context,
                      .first = static_cast<std::uint32_t>(arguments_.size()),
                      .count = static_cast<std::uint32_t>(args.size())});
    arguments_.insert(arguments_.end(), args.begin(), args.end());
  }
  void hold(const Owner& owner) {
    if (owners_.empty() || owners_.back() != owner) owners_.push_back(owner);
  }

  std::vector<Step> steps_ = {};
  std::vector<std::string_view> arguments_ = {};
  std::vector<Owner> owners_ = {};
};

}  // namespace proa::server
