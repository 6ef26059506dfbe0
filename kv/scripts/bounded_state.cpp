#include "kv/scripts/bounded_state.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "kv/scripts/errors.hpp"
#include "kv/scripts/script_limits.hpp"
#include "kv/scripts/stack.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv::scripts {
namespace {

// These functions stay on the stack of the state.
constexpr int kNoteErrorAt = 1;
constexpr int kDoWorkAt = 2;

// One step of Lua can read a whole string or table. So large ones make the checks more frequent.
constexpr std::size_t kStepsPerCheckMax = 100;
constexpr std::size_t kLargeBlockBytes = std::size_t{256} << 10;
constexpr std::size_t kBytesPerCheck = std::size_t{64} << 20;

/// Lua lets its memory double before it collects garbage, which is too late near the limit.
constexpr std::size_t kCollectBytesMin = kLuaBytesMax / 2;

constexpr std::size_t large_part_of(std::size_t bytes) {
  return bytes >= kLargeBlockBytes ? bytes : 0;
}

std::uintptr_t stack_position() {
  return std::bit_cast<std::uintptr_t>(__builtin_frame_address(0));
}

std::string out_of_memory_reply() {
  return ended_because("it needs more than " + std::to_string(kLuaBytesMax >> 20) +
                       " MiB for its values; work on less at a time");
}

std::string too_deep_reply() { return ended_because("stack overflow, its calls nest too deeply"); }

std::string place_of_error(lua_State* lua) {
  lua_Debug frame = {};
  for (int level = 1; lua_getstack(lua, level, &frame) != 0; ++level) {
    if (lua_getinfo(lua, "Sl", &frame) == 0 || frame.currentline <= 0) continue;
    return std::string{std::string_view{frame.source}.substr(0, LUA_IDSIZE)} + ":" +
           std::to_string(frame.currentline);
  }
  return {};
}

std::string text_of_error(lua_State* lua) {
  switch (lua_type(lua, 1)) {
    case LUA_TTABLE:
      if (push_field(lua, 1, "err") != LUA_TSTRING) return "ERR unknown error";
      return std::string{text_at(lua, -1).substr(0, kErrorBytesMax)};
    case LUA_TSTRING:
    case LUA_TNUMBER:
      return "ERR " + std::string{text_at(lua, 1).substr(0, kErrorBytesMax)};
    case LUA_TBOOLEAN:
      return lua_toboolean(lua, 1) != 0 ? "ERR true" : "ERR false";
    default:
      return std::string{"ERR "} + luaL_typename(lua, 1);
  }
}

}  // namespace

// LuaJIT's compiler stays off because the library `jit` is never opened. Compiled loops would run
// no hook.
BoundedState::BoundedState() : lua_(luaL_newstate()), collect_bytes_(kCollectBytesMin) {
  PROA_ASSERT(lua_ != nullptr);
  lua_pushcfunction(lua_, note_error);
  lua_pushcfunction(lua_, do_work);
  bytes_ = static_cast<std::size_t>(lua_gc(lua_, LUA_GCCOUNT, 0) + 1) << 10;
  allocate_in_heap_ = lua_getallocf(lua_, &heap_);
  lua_setallocf(lua_, allocate, this);
  check_after(kStepsPerCheckMax);
}

BoundedState::~BoundedState() {
  lua_setallocf(lua_, allocate_in_heap_, heap_);  // otherwise LuaJIT would not unmap its heap
  lua_close(lua_);
}

BoundedState& BoundedState::of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<BoundedState*>(self);
}

std::optional<ScriptError> BoundedState::run(ScriptHost& host, Fn<void(lua_State*)> work) {
  host_ = &host;
  work_ = &work;
  stack_start_ = stack_position();
  lua_pushvalue(lua_, kDoWorkAt);
  const int status = lua_pcall(lua_, 0, 0, kNoteErrorAt);
  lua_settop(lua_, kDoWorkAt);
  host_ = nullptr;
  work_ = nullptr;
  std::optional<ScriptError> error = std::exchange(error_, std::nullopt);
  if (status == LUA_ERRMEM) set_end(out_of_memory_reply());
  // A full stack may leave no room for note_error.
  if (status != 0 && (!error || error->text.ends_with(" stack overflow")))
    set_end(too_deep_reply());
  if (has_ended()) return ScriptError{.text = end_, .place = error ? error->place : ""};
  return error;
}

int BoundedState::do_work(lua_State* lua) {
  (*of(lua).work_)(lua);
  return 0;
}

int BoundedState::note_error(lua_State* lua) {
  of(lua).error_ = ScriptError{.text = text_of_error(lua), .place = place_of_error(lua)};
  return 0;
}

void* BoundedState::allocate(void* self, void* block, std::size_t old_size, std::size_t size) {
  BoundedState& state = *static_cast<BoundedState*>(self);
  const bool fits = size <= old_size || size - old_size <= state.bytes_left();
  void* const changed =
      fits ? state.allocate_in_heap_(state.heap_, block, old_size, size) : nullptr;
  if (changed == nullptr && size > 0) {
    state.set_end(out_of_memory_reply());
    return nullptr;
  }
  state.bytes_ += size - old_size;
  if (std::max(size, old_size) >= kLargeBlockBytes) {
    state.large_bytes_ += large_part_of(size) - large_part_of(old_size);
    state.check_after(1);
  }
  return changed;
}

/// Begins the count again.
void BoundedState::check_after(std::size_t steps) {
  const auto hook = [](lua_State* lua, lua_Debug*) { of(lua).after_steps(lua); };
  lua_sethook(lua_, hook, LUA_MASKCOUNT, static_cast<int>(steps));
}

void BoundedState::after_steps(lua_State* lua) {
  check(lua);
  const auto steps =
      std::clamp<std::size_t>(kBytesPerCheck / (large_bytes_ + 1), 1, kStepsPerCheckMax);
  if (std::cmp_not_equal(steps, lua_gethookcount(lua))) check_after(steps);
  if (bytes_ <= collect_bytes_) return;
  lua_gc(lua, LUA_GCCOLLECT, 0);
  collect_bytes_ = std::max(kCollectBytesMin, bytes_ + bytes_left() / 2);
}

void BoundedState::set_end(std::string reply) {
  if (!has_ended()) end_ = std::move(reply);
  check_after(1);  // each step raises an error, so a script that catches one gets no further
}

void BoundedState::end(lua_State* lua, std::string reply) {
  set_end(std::move(reply));
  lua_pushnil(lua);
  raise_top(lua);
}

void BoundedState::check(lua_State* lua) {
  check_depth(lua);
  if (const ScriptEnd reason = host_->must_end(); reason != ScriptEnd::none)
    end(lua, host_->error_of(reason));
}

void BoundedState::check_depth(lua_State* lua) {
  if (has_ended() || stack_position() + kStackBytesMax < stack_start_) end(lua, too_deep_reply());
}

std::size_t BoundedState::bytes_left() const { return kLuaBytesMax - bytes_; }

void BoundedState::exceed_memory(lua_State* lua) { end(lua, out_of_memory_reply()); }

}  // namespace proa::kv::scripts
