#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "kv/rdb/file_writer.hpp"
#include "kv/store.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

class Export;

/// Makes RDB files of the store, on a lane of their own. Threads: the loop.
class Exports : public std::enable_shared_from_this<Exports> {
 public:
  /// Each keeps the old values of the keys that are changed meanwhile.
  static constexpr std::size_t kRunningMax = 2;
  /// An export ends if its client takes no piece for so long.
  static constexpr Duration kPauseMax = std::chrono::seconds{60};

  Exports(std::shared_ptr<Runtime> runtime, std::shared_ptr<kv::Store> store)
      : runtime_(std::move(runtime)), store_(std::move(store)) {}

  /// The file has what is applied when its first piece is made. Errors: busy.
  Result<std::unique_ptr<Export>> begin(kv::rdb::Contents contents);

 private:
  friend Export;

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<kv::Store> store_;
  std::size_t running_ = 0;
  std::unique_ptr<LaneExecutor> lane_ = {};  ///< from the first export on
};

/// One file. Threads: the loop.
class Export {
 public:
  struct Piece {
    SharedBytes bytes = {};  ///< empty after the end of the file
    std::uint64_t keys_passed = 0;
    std::uint64_t keys = 0;
  };
  static constexpr std::size_t kPieceBytesMax = std::size_t{1} << 20;

  Export(std::shared_ptr<Exports> all, kv::rdb::Contents contents);
  ~Export();
  Export(const Export&) = delete;
  Export& operator=(const Export&) = delete;

  /// `done` runs once, not inside this call. It must not own this object. Errors: the store has
  /// stopped.
  void next(Fn<void(Result<Piece>)> done);

 private:
  struct OnLane;

  std::shared_ptr<Exports> all_;
  std::shared_ptr<OnLane> on_lane_;
};

}  // namespace proa::server
