#include "kv/scripts/stored_scripts.hpp"

#include <cstdint>
#include <iterator>
#include <string>

#include "kv/scripts/definition_writer.hpp"
#include "kv/scripts/script_limits.hpp"
#include "kv/scripts/words.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::string_view kQueueName = "queue";

struct EvictionQueue {
  std::int64_t oldest = 0;
  std::int64_t next = 0;
  std::int64_t bytes = 0;

  static EvictionQueue of(const Definitions& definitions) {
    std::string_view text = definitions.find(Defined::eviction, kQueueName).value_or("");
    return {take_number(text), take_number(text), take_number(text)};
  }
  std::string text() const {
    return std::to_string(oldest) + " " + std::to_string(next) + " " + std::to_string(bytes);
  }
  bool has_room_for(std::int64_t more_bytes) const {
    return oldest >= next ||
           (next - oldest < kEvalScriptsMax && bytes + more_bytes <= kEvalScriptBytesMax);
  }
};

void evict_oldest(const Call& call, DefinitionWriter& writer, EvictionQueue& queue) {
  const std::string number = std::to_string(queue.oldest++);
  std::string_view item = call.keys.definitions().find(Defined::eviction, number).value_or("");
  const std::string name{take_word(item)};
  queue.bytes -= take_number(item);
  writer.erase(Defined::eviction, number);
  if (!call.keys.definitions().find(Defined::eviction, name)) return;
  writer.erase(Defined::eviction, name);
  writer.erase(Defined::script, name);
}

}  // namespace

Result<void> remember_script(Call& call, const ScriptName& name, std::string_view body) {
  if (call.keys.definitions().find(Defined::script, name.text())) return {};
  DefinitionWriter writer{call};
  EvictionQueue queue = EvictionQueue::of(call.keys.definitions());
  while (!queue.has_room_for(std::ssize(body)))
    evict_oldest(call, writer, queue);
  writer.set(Defined::script, name.text(), body);
  writer.set(Defined::eviction, name.text(), "");
  writer.set(Defined::eviction, std::to_string(queue.next++),
             std::string{name.text()} + " " + std::to_string(body.size()));
  queue.bytes += std::ssize(body);
  writer.set(Defined::eviction, kQueueName, queue.text());
  return writer.finish();
}

Result<void> keep_script(Call& call, const ScriptName& name, std::string_view body) {
  DefinitionWriter writer{call};
  if (!call.keys.definitions().find(Defined::script, name.text()))
    writer.set(Defined::script, name.text(), body);
  if (call.keys.definitions().find(Defined::eviction, name.text()))
    writer.erase(Defined::eviction, name.text());
  return writer.finish();
}

Result<void> flush_scripts(Call& call) {
  DefinitionWriter writer{call};
  writer.clear(Defined::script);
  writer.clear(Defined::eviction);
  return writer.finish();
}

}  // namespace proa::kv::scripts
