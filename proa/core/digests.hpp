#pragma once

#include "proa/model/state_digest.hpp"

namespace proa::core {

/// The newest digest of this server and that of a majority. Either may come first.
class Digests {
 public:
  const StateDigest& own() const { return own_; }
  const StateDigest& agreed() const { return agreed_; }
  void set_own(const StateDigest& digest) { own_ = digest; }
  void set_agreed(const StateDigest& digest) { agreed_ = digest; }
  /// Digests up to here are of a state that a snapshot has replaced.
  void on_restored(LogIndex last) { restored_ = last; }

  bool differ() const {
    return restored_ < own_.index && own_.index == agreed_.index && own_.value != agreed_.value;
  }

 private:
  StateDigest own_ = {};
  StateDigest agreed_ = {};
  LogIndex restored_ = {};
};

}  // namespace proa::core
