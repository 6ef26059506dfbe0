#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "proa/port/stable_store.hpp"

namespace proa {

/// Passes calls on to another store. Once `sets_left` is used up, every set() fails.
struct FailingStable final : StableStore {
  explicit FailingStable(std::shared_ptr<StableStore> store) : inner(std::move(store)) {}

  Result<void> open() override { return {}; }
  Result<std::optional<SharedBytes>> get(std::string_view key) const override {
    return inner->get(key);
  }
  Result<void> set(std::span<const KeyValue> values) override {
    if (sets_left == 0) {
      ++failures;
      return fail(Errc::io_error, "input/output error");
    }
    --sets_left;
    return inner->set(values);
  }

  std::shared_ptr<StableStore> inner;
  std::size_t sets_left = SIZE_MAX;
  int failures = 0;
};

}  // namespace proa
