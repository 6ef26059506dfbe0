#include "server/replica/exports.hpp"

#include <algorithm>
#include <string>

namespace proa::server {

Result<std::unique_ptr<Export>> Exports::begin(kv::rdb::Contents contents) {
  if (running_ >= kRunningMax) {
    return refused(Errc::busy, "this server sends " + std::to_string(running_) +
                                   " RDB files already; try again when one has ended");
  }
  if (lane_ == nullptr) lane_ = runtime_->make_lane(Lane::snapshot);
  return std::make_unique<Export>(shared_from_this(), contents);
}

struct Export::OnLane {
  Result<Piece> next() {
    if (!file) {
      PROA_TRY(auto image, store->image());
      file.emplace(std::move(image), contents);
    }
    if (sent == made.size()) {
      made = file->next_piece(kPieceBytesMax);
      sent = 0;
    }
    const std::size_t bytes = std::min(made.size() - sent, kPieceBytesMax);
    sent += bytes;
    return Piece{.bytes = SharedBytes::copy_of(ByteView{made}.subspan(sent - bytes, bytes)),
                 .keys_passed = file->keys_passed(),
                 .keys = file->keys()};
  }

  std::shared_ptr<kv::Store> store = {};
  kv::rdb::Contents contents = {};
  std::optional<kv::rdb::FileWriter> file = {};
  SharedBytes made = {};
  std::size_t sent = 0;  ///< of those
};

Export::Export(std::shared_ptr<Exports> all, kv::rdb::Contents contents)
    : all_(std::move(all)), on_lane_(std::make_shared<OnLane>(all_->store_, contents)) {
  ++all_->running_;
}

// The image may be the last owner of much data, which the loop must not free.
Export::~Export() {
  --all_->running_;
  all_->lane_->post([state = std::move(on_lane_)] { state->file.reset(); });
}

void Export::next(Fn<void(Result<Piece>)> done) {
  auto make = [state = on_lane_, &loop = all_->runtime_->loop(), done = std::move(done)]() mutable {
    loop.post(
        [piece = state->next(), done = std::move(done)]() mutable { done(std::move(piece)); });
  };
  all_->lane_->post(std::move(make));
}

}  // namespace proa::server
