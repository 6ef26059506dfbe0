#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "kv/store.hpp"

namespace proa::cli {

/// Loads libraries of functions into a store of this process, as the cluster would.
class LibraryCheck {
 public:
  std::string error_of(std::string_view code);  ///< of FUNCTION LOAD; empty: there is none

 private:
  std::unique_ptr<kv::Store> store_ = {};
  std::uint64_t index_ = 0;
};

}  // namespace proa::cli
