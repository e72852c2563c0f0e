#include "router/redis/lua/lua_run.hpp"

#include <cstdlib>
#include <limits>

namespace troupe::router::redis::lua {

namespace {

constexpr auto usual_hook_count = 200;

/// With values of this size, single instructions take so long that the hook must come sooner.
constexpr auto large_value_bytes = std::size_t{256} << 10;
constexpr auto careful_hook_count = 8;

/// New memory takes more than a nanosecond for each byte.
constexpr auto slow_allocation_bytes = std::size_t{2} << 20;

constexpr auto work_between_looks = 1'000;
constexpr auto short_step_work_max = std::uint64_t{200'000};

bool has_time_for(const run_state& run, duration ahead) {
  return run.request == nullptr || !run.request->has_time || run.request->has_time(ahead);
}

void on_instructions(lua_State* in, lua_Debug* /*event*/);

void hook_after(lua_State* in, int count) {
  lua_sethook(in, on_instructions, LUA_MASKCOUNT, count);
}

void on_instructions(lua_State* in, lua_Debug* /*event*/) {
  auto& run = run_of(in);
  const auto count = lua_gethookcount(in);
  if (run.has_large_values)
    hook_after(in, careful_hook_count);
  run.next_look_at = 0;
  charge(in, static_cast<std::uint64_t>(count));
}

/// Gives Lua's parser a text in pieces, so that it can be stopped in between.
const char* next_piece(lua_State* in, void* rest, std::size_t* size) {
  constexpr auto piece_bytes = std::size_t{256};
  auto& text = *static_cast<std::string_view*>(rest);
  const auto piece = text.substr(0, piece_bytes);
  text.remove_prefix(piece.size());
  charge(in, 4 * piece.size());
  *size = piece.size();
  return piece.data();
}

} // namespace

void* allocate(void* to_heap, void* block, std::size_t old_size, std::size_t new_size) {
  auto& all = *static_cast<heap*>(to_heap);
  auto& run = all.run;
  const auto growth
    = static_cast<std::int64_t>(new_size) - static_cast<std::int64_t>(old_size);
  if (new_size > old_size) {
    if (run.stop != script_stop::none)
      return nullptr;
    if (
      new_size > script_memory_bytes_max
      || run.memory_bytes + growth > static_cast<std::int64_t>(script_memory_bytes_max)) {
      run.stop = script_stop::memory;
      return nullptr;
    }
    if (new_size >= slow_allocation_bytes && !has_time_for(run, duration{2 * new_size})) {
      run.stop = script_stop::time;
      run.was_refused_memory = true;
      return nullptr;
    }
    run.work += 8 + new_size / 32;
    if (new_size >= large_value_bytes && !run.has_large_values) {
      run.has_large_values = true;
      hook_after(all.main, careful_hook_count);
    }
  }
  void* result = nullptr;
  // NOLINTBEGIN(cppcoreguidelines-no-malloc): Lua needs `realloc`.
  if (new_size == 0)
    std::free(block);
  else
    result = block == nullptr ? std::malloc(new_size) : std::realloc(block, new_size);
  // NOLINTEND(cppcoreguidelines-no-malloc)
  if (new_size > 0 && result == nullptr) {
    run.stop = script_stop::memory;
    return nullptr;
  }
  run.memory_bytes += growth;
  all.bytes = all.bytes + new_size - old_size;
  return result;
}

void count_instructions(lua_State* in) { hook_after(in, usual_hook_count); }

void announce(lua_State* in, std::uint64_t work) {
  if (!has_time_for(run_of(in), duration{5 * work}))
    stop_script(in, script_stop::time);
}

void charge(lua_State* in, std::uint64_t work) {
  auto& run = run_of(in);
  if (run.stop != script_stop::none || work > script_work_max)
    stop_script(in, script_stop::work);
  run.work += work;
  if (run.work < run.next_look_at)
    return;
  if (run.work > script_work_max && run.request->limits_work)
    stop_script(in, script_stop::work);
  run.next_look_at = run.work + work_between_looks;
  if (work > short_step_work_max || run.ticks.has_ticked())
    announce(in, work);
}

void check_room(lua_State* in, std::uint64_t bytes) {
  // The bytes will be copied into Lua.
  if (bytes > script_memory_bytes_max / 2)
    stop_script(in, script_stop::memory);
  if (bytes >= slow_allocation_bytes)
    announce(in, bytes / 2);
}

// The error is a failed allocation. Any other would call the handler of `xpcall`, and within a
// hook, nothing could stop that. Whoever catches the error gets it again at the next instruction.
void stop_script(lua_State* in, script_stop why) {
  auto& run = run_of(in);
  if (run.stop == script_stop::none)
    run.stop = why;
  hook_after(in, 1);
  lua_newuserdata(in, 1);
  std::abort();
}

void fail_with(lua_State* in, std::string_view text) {
  luaL_where(in, 1);
  push_text(in, text);
  lua_concat(in, 2);
  lua_error(in);
  std::abort();
}

std::int64_t to_integer(double x) {
  constexpr auto limit = 0x1p63;
  return x >= -limit && x < limit ? static_cast<std::int64_t>(x)
                                  : std::numeric_limits<std::int64_t>::min();
}

void add_functions(lua_State* in, std::span<const luaL_Reg> functions) {
  for (const auto& x : functions) {
    lua_pushcfunction(in, x.func);
    lua_setfield(in, -2, x.name);
  }
}

int compile(lua_State* in, std::string_view text, const char* name) {
  if (text.starts_with(LUA_SIGNATURE[0])) {
    lua_pushfstring(
      in, "%s:1: unexpected symbol near 'char(27)'",
      name + (*name == '@' || *name == '=' ? 1 : 0));
    return LUA_ERRSYNTAX;
  }
  // Lua 5.1.5 may collect the name while it parses, unless something refers to it.
  lua_pushstring(in, name);
  const auto status = lua_load(in, next_piece, &text, name);
  lua_remove(in, -2);
  return status;
}

} // namespace troupe::router::redis::lua
