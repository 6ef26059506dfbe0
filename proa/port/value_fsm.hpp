#pragma once

#include <any>
#include <memory>
#include <utility>

#include "proa/port/fsm.hpp"
#include "proa/port/value_codec.hpp"

namespace proa {

/// The snapshot of a value: the bytes `PROAVAL`, one byte with the format's version, the encoded
/// value.
class ValueSnapshot final : public Fsm::Snapshot {
 public:
  explicit ValueSnapshot(SharedBytes value) : value_(std::move(value)) {}
  Result<void> write_to(SnapshotSink& sink) override;
  bool is_copy() const override { return true; }
  /// Returns the encoded value. Errors: corrupt, unsupported_protocol (a newer format), those of
  /// the source.
  static Result<SharedBytes> read(ByteSource& source);

 private:
  SharedBytes value_;
};

/// A state machine whose whole state is one value in memory. Derive from it and implement
/// apply_one. Snapshots copy the value on the fsm lane, so keep it small (megabytes at most). A
/// restore holds copies of a trivially copyable T on the stack, so keep such a type below 1 MiB.
/// Threads: the fsm lane. Call value() only from apply_one, draft and queries of Raft::read.
template <class T>
class ValueFsm : public Fsm {
  static_assert(HasValueCodec<T>,
                "ValueFsm cannot store this type: it may hold pointers or views, which a restart "
                "makes invalid. Write a codec: specialise proa::ValueCodec (value_codec.hpp)");

 public:
  explicit ValueFsm(T initial = {}) : value_(std::move(initial)) {}

  /// Runs one command. The returned value goes to the caller of Raft::apply.
  virtual std::any apply_one(T& value, const Committed& entry) = 0;

  const T& value() const { return value_; }

  void apply(std::span<const Committed> batch, Responses& responses) final {
    for (std::size_t position = 0; position < batch.size(); ++position) {
      std::any response = apply_one(value_, batch[position]);
      if (responses.wanted(position)) responses.set(position, std::move(response));
    }
  }
  Result<std::unique_ptr<Snapshot>> snapshot() final {
    return std::unique_ptr<Snapshot>{
        std::make_unique<ValueSnapshot>(ValueCodec<T>::encode(value_))};
  }
  Result<void> restore(ByteSource& source) final {
    PROA_TRY(const SharedBytes bytes, ValueSnapshot::read(source));
    PROA_TRY(value_, ValueCodec<T>::decode(bytes));
    return {};
  }

 private:
  T value_;
};

}  // namespace proa
