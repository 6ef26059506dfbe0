#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "kv/level1/reply.hpp"
#include "kv/replies.hpp"

namespace proa::kv::level1 {

/// A batch as an entry that servers of level 1 can apply. The upgraded servers of a cluster need it
/// until the last member is upgraded. A command that level 1 lacks gets an error, and so
/// do the others of its transaction.
class Translation {
 public:
  /// The result does not point into the batch. Errors: those of Batch::decode.
  static Result<Translation> of(ByteView encoded);

  const SharedBytes& entry() const { return entry_; }
  kv::Replies replies(const Reply& response) const;

 private:
  struct Asked {
    Protocol protocol = Protocol::resp2;
    std::string error = {};        ///< empty: the entry has steps for the command
    std::size_t watched_keys = 0;  ///< of WATCH, whose reply is an array of those to its steps
  };

  SharedBytes entry_ = {};
  std::vector<Asked> asked_ = {};
  bool is_transaction_ = false;
};

}  // namespace proa::kv::level1
