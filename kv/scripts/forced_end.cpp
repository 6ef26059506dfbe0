#include "kv/scripts/forced_end.hpp"

namespace proa::kv::scripts {

std::string ended_because(std::string_view reason) {
  return "ERR The script was ended and has changed nothing: " + std::string{reason} + ".";
}

std::string reply_to(ScriptEnd end) {
  switch (end) {
    case ScriptEnd::none:
      break;
    case ScriptEnd::killed:
      return "ERR Script killed by user with SCRIPT KILL... It has changed nothing.";
    case ScriptEnd::out_of_time:
      return ended_because(
          "it ran for longer than busy-reply-threshold; do less in one script, or raise that "
          "limit with CONFIG SET");
    case ScriptEnd::out_of_room:
      return "OOM The script was ended and has changed nothing: its writes need more memory than "
             "'maxmemory' leaves.";
    case ScriptEnd::entry_is_full:
      return ended_because("its writes do not fit into one entry of the log; write less at a time");
  }
  return {};
}

}  // namespace proa::kv::scripts
