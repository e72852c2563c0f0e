/// What the Lua libraries of Redis scripts share: the state of the current run, limits and errors.
/// *Work* measures CPU cost in Lua instructions (about 5 ns). The *host* executes `redis.call`.
/// Lua is compiled as C++, so its errors are exceptions, and destructors run.
#pragma once

#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/posix_ticks.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <span>
#include <string>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace troupe::router::redis::lua {

/// The deepest nesting of JSON, MessagePack and replies. Each level needs a stack frame.
inline constexpr auto nesting_max = 1'000;

/// The settings of one instance of `cjson`.
struct json_settings {
  int converts_sparse = 0;
  int sparse_ratio = 2;
  int sparse_safe = 10;
  int encode_depth_max = nesting_max;
  int decode_depth_max = nesting_max;
  int precision = 14;
  int keeps_buffer = 1;
  int encodes_invalid_numbers = 0; ///< 2: as null.
  int decodes_invalid_numbers = 1;
};

/// All that a script can change, besides its own values. Each run begins with a new one.
struct run_state {
  script_host* host = nullptr;
  const script_request* request = nullptr;
  script_stop stop = script_stop::none; ///< Why the script was aborted, if it was.
  std::exception_ptr failure{};         ///< An exception of the host.
  std::uint64_t work = 0;
  std::uint64_t host_work = 0;     ///< Included in `work`.
  std::uint64_t next_look_at = 0;  ///< The `work` at which limits are checked again.
  std::int64_t memory_bytes = 0;   ///< Allocated less freed.
  bool was_refused_memory = false; ///< A large allocation would have taken too long.
  bool has_large_values = false;   ///< If so, limits are checked more often.
  coarse_ticks ticks{};            ///< Says when to read the clock.
  resp_version protocol = resp_version::two; ///< The protocol of `redis.call`.
  std::uint64_t random = 0;                  ///< The state of `math.random`.
  json_settings json{};
};

/// The allocator's state for one Lua interpreter: the `to_heap` of `allocate`.
struct heap {
  lua_State* main = nullptr;
  std::size_t bytes = 0;
  run_state run{};
};

/// A `lua_Alloc` that counts, and refuses memory to a script that is stopped.
void* allocate(void* to_heap, void* block, std::size_t old_size, std::size_t new_size);

[[nodiscard]] inline run_state& run_of(lua_State* in) {
  void* found = nullptr;
  lua_getallocf(in, &found);
  return static_cast<heap*>(found)->run;
}

/// Counts the instructions of this thread of Lua, and of the coroutines that it creates.
void count_instructions(lua_State* in);

/// Stops the script if a step that costs `work` would exceed its time. Adds nothing to the run.
void announce(lua_State* in, std::uint64_t work);

/// Adds `work` to the run, and stops the script at its work or time limit. Call before a long step.
void charge(lua_State* in, std::uint64_t work);

/// Stops the script if a library's buffer of `bytes` outside of Lua would exceed the run's limits.
void check_room(lua_State* in, std::uint64_t bytes);

[[noreturn]] void stop_script(lua_State* in, script_stop why);

/// Raises an error that begins with the line of the script.
[[noreturn]] void fail_with(lua_State* in, std::string_view text);

inline void push_text(lua_State* in, std::string_view x) {
  lua_pushlstring(in, x.empty() ? "" : x.data(), x.size());
}

/// Returns the string at a stack index. Converts a number in place. Empty for other types.
[[nodiscard]] inline std::string_view text_at(lua_State* in, int index) {
  auto size = std::size_t{0};
  const auto* bytes = lua_tolstring(in, index, &size);
  return bytes != nullptr ? std::string_view{bytes, size} : std::string_view{};
}

[[nodiscard]] inline std::string_view text_argument(lua_State* in, int index) {
  auto size = std::size_t{0};
  const auto* bytes = luaL_checklstring(in, index, &size);
  return {bytes, size};
}

/// Truncates. A number that does not fit becomes the lowest integer, as in Redis on x86-64.
[[nodiscard]] std::int64_t to_integer(double x);

/// Adds functions to the table on top of the stack.
void add_functions(lua_State* in, std::span<const luaL_Reg> functions);

/// Like `luaL_loadbuffer`, but refuses bytecode, and counts as work.
[[nodiscard]] int compile(lua_State* in, std::string_view text, const char* name);

// -- the libraries

// Each of these pushes the table of a library.
void push_bit_library(lua_State* in);
void push_json_library(lua_State* in);
void push_message_pack_library(lua_State* in);
void push_redis_library(lua_State* in);
void push_struct_library(lua_State* in);

/// Replaces the functions of `string`, on top of the stack, that could run without end.
void limit_string_library(lua_State* in);

/// Opens all libraries, and makes them and the globals read-only. Pushes the table that has the
/// globals; scripts cannot reach it.
void open_sandbox(lua_State* in);

/// Pushes the value of a JSON text.
/// @pre a zero byte follows `text`.
void push_json(lua_State* in, std::string_view text, const json_settings& settings);

/// Pushes `{err = text}`. A text of one word gets the code ERR.
void push_error_table(lua_State* in, std::string_view text);

/// Pushes the value of the reply to a command.
/// @pre `reply` is valid RESP2 or RESP3.
void push_reply(lua_State* in, std::string_view reply);

/// Pops the result of a script, and appends it to `out` as a RESP reply.
void pop_reply(lua_State* in, const script_request& to, std::string& out);

} // namespace troupe::router::redis::lua
