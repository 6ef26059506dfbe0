#include "proa/model/long_work.hpp"

namespace proa {

std::string to_string(const LongWork& work) {
  const std::string part = std::to_string(work.done) + " of " + std::to_string(work.total);
  if (work.kind == LongWork::Kind::apply_log) return "applies the log: index " + part;
  const bool receives = work.kind == LongWork::Kind::receive_snapshot;
  return (receives ? "receives a snapshot: " : "restores a snapshot: ") + part + " bytes";
}

}  // namespace proa
