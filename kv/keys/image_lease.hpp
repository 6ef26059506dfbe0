#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "kv/keys/databases.hpp"
#include "proa/base/guarded.hpp"

namespace proa::kv {

using ReturnedImages = Guarded<std::vector<DatabasesImage>>;

/// Holds an image for a task of the snapshot lane, which takes and frees it. An image may be the
/// last owner of much data, and the loop may destroy a task that never ran. So an image that was
/// not taken goes back to the store, which frees it in steps. Threads: one at a time.
class ImageLease {
 public:
  ImageLease(DatabasesImage image, std::shared_ptr<ReturnedImages> returned)
      : image_(std::make_unique<DatabasesImage>(std::move(image))),
        returned_(std::move(returned)) {}
  ImageLease(ImageLease&&) = default;
  ImageLease& operator=(ImageLease&&) = delete;
  ~ImageLease() {
    if (image_) returned_->with([&](auto& images) { images.push_back(std::move(*image_)); });
  }

  /// Once.
  std::unique_ptr<DatabasesImage> take() {
    PROA_ASSERT(image_ != nullptr);
    return std::move(image_);
  }

 private:
  std::unique_ptr<DatabasesImage> image_;
  std::shared_ptr<ReturnedImages> returned_;
};

}  // namespace proa::kv
