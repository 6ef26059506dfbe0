#include "proa/model/work_progress.hpp"

namespace proa {

std::string to_string(const WorkProgress& work) {
  const std::string part = std::to_string(work.done) + " of " + std::to_string(work.total);
  if (work.kind == WorkProgress::Kind::apply_log) return "applies the log: index " + part;
  const bool receives = work.kind == WorkProgress::Kind::receive_snapshot;
  return (receives ? "receives a snapshot: " : "restores a snapshot: ") + part + " bytes";
}

}  // namespace proa
