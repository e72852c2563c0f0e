#include "router/rules/lua_script.hpp"

#include "router/balance/target_set.hpp"
#include "router/rules/term_logic.hpp"

#include <cstdlib>
#include <string>
#include <utility>

// Debian's variant for C++ reports errors by exceptions, so that destructors run.
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>

namespace troupe::router {

namespace {

// Keys in Lua's registry.
constexpr auto functions_key = "functions";
constexpr auto chunk_key = "chunk";

std::string_view text_argument(lua_State* lua, int index) {
  auto size = std::size_t{0};
  const auto* text = luaL_optlstring(lua, index, "", &size);
  return {text, size};
}

int lua_matches(lua_State* lua) {
  const auto text = text_argument(lua, 1);
  const auto pattern = text_argument(lua, 2);
  lua_pushboolean(lua, glob_matches(pattern, text) ? 1 : 0);
  return 1;
}

int lua_hash(lua_State* lua) {
  // Lua's integers are signed.
  lua_pushinteger(lua, static_cast<lua_Integer>(hash_of(text_argument(lua, 1)) >> 1));
  return 1;
}

void put(lua_State* lua, const char* key, std::string_view value) {
  if (value.empty())
    return; // Absent, and so nil.
  lua_pushlstring(lua, value.data(), value.size());
  lua_setfield(lua, -2, key);
}

void push_side(lua_State* lua, const call_side& x) {
  lua_newtable(lua);
  put(lua, "node", x.node);
  put(lua, "host", x.host);
  put(lua, "service", x.service);
  lua_newtable(lua);
  for (const auto& [name, value] : x.tags)
    put(lua, name.c_str(), value);
  lua_setfield(lua, -2, "tag");
}

void stop(lua_State* lua, lua_Debug* /*where*/) {
  luaL_error(lua, "the script takes too many steps");
}

// -- what runs protected: Lua's errors end these functions

struct load_job {
  std::string_view source;
};

int load_chunk(lua_State* lua) {
  const auto& job = *static_cast<const load_job*>(lua_touserdata(lua, 1));
  luaL_requiref(lua, "_G", luaopen_base, 0);
  lua_newtable(lua);
  for (const auto* name : {"type", "tostring", "tonumber", "pairs", "ipairs"}) {
    lua_getfield(lua, -2, name);
    lua_setfield(lua, -2, name);
  }
  lua_pushcfunction(lua, lua_matches);
  lua_setfield(lua, -2, "matches");
  lua_pushcfunction(lua, lua_hash);
  lua_setfield(lua, -2, "hash");
  lua_newtable(lua); // The metatable of each run's globals.
  lua_insert(lua, -2);
  lua_setfield(lua, -2, "__index");
  lua_setfield(lua, LUA_REGISTRYINDEX, functions_key);
  if (luaL_loadbufferx(lua, job.source.data(), job.source.size(), "=#", "t") != LUA_OK)
    return lua_error(lua);
  lua_setfield(lua, LUA_REGISTRYINDEX, chunk_key);
  return 0;
}

struct run_job {
  std::string_view method;
  std::span<const request_field> fields;
  const call_side& caller;
  const std::vector<route_provider>& providers;
  const attached_texts* attached;
  std::vector<bool> kept{};
};

void push_call(lua_State* lua, const run_job& job) {
  lua_newtable(lua);
  put(lua, "method", job.method);
  lua_newtable(lua);
  for (const auto& x : job.fields)
    put(lua, std::string{x.name}.c_str(), x.value);
  lua_setfield(lua, -2, "request");
  lua_newtable(lua);
  if (job.attached != nullptr)
    for (const auto& [name, value] : *job.attached)
      put(lua, name.c_str(), value);
  lua_setfield(lua, -2, "attached");
}

// Each provider has new globals, which hold all that the script can change.
int run_chunk(lua_State* lua) {
  auto& job = *static_cast<run_job*>(lua_touserdata(lua, 1));
  for (const auto& provider : job.providers) {
    lua_getfield(lua, LUA_REGISTRYINDEX, chunk_key);
    lua_newtable(lua);
    push_call(lua, job);
    lua_setfield(lua, -2, "call");
    push_side(lua, job.caller);
    lua_setfield(lua, -2, "caller");
    push_side(lua, provider.who);
    lua_setfield(lua, -2, "provider");
    lua_getfield(lua, LUA_REGISTRYINDEX, functions_key);
    lua_setmetatable(lua, -2);
    lua_setupvalue(lua, -2, 1); // The first upvalue of a chunk holds its globals.
    lua_call(lua, 0, 1);
    job.kept.push_back(lua_toboolean(lua, -1) != 0);
    lua_pop(lua, 1);
  }
  return 0;
}

} // namespace

expected<std::unique_ptr<lua_script>>
lua_script::load(const script_rule& what, script_limits limits) {
  auto result = std::unique_ptr<lua_script>{new lua_script{what, limits}};
  result->lua_ = lua_newstate(allocate, result.get());
  if (result->lua_ == nullptr)
    return fail(
      ec::invalid_argument, "script_limits::bytes_max is too small for any script");
  auto job = load_job{what.source};
  if (auto failure = result->call_protected(load_chunk, &job))
    return failure;
  return result;
}

lua_script::~lua_script() {
  if (lua_ != nullptr)
    lua_close(lua_);
}

expected<std::vector<bool>> lua_script::run(
  std::string_view method, std::span<const request_field> fields, const call_side& caller,
  const std::vector<route_provider>& providers, const attached_texts* attached) {
  auto job = run_job{method, fields, caller, providers, attached};
  if (auto failure = call_protected(run_chunk, &job))
    return failure;
  return std::move(job.kept);
}

error lua_script::call_protected(int (*what)(lua_State*), void* with) {
  lua_sethook(lua_, stop, LUA_MASKCOUNT, static_cast<int>(limits_.steps_max));
  lua_pushcfunction(lua_, what);
  lua_pushlightuserdata(lua_, with);
  if (lua_pcall(lua_, 1, 0, 0) == LUA_OK)
    return {};
  const auto* message = lua_tostring(lua_, -1);
  auto text = std::string{message == nullptr ? "the script has failed" : message};
  lua_settop(lua_, 0);
  // "#:3: what" tells the line of the script.
  auto line = std::size_t{1};
  if (text.starts_with("#:")) {
    line = std::strtoul(text.c_str() + 2, nullptr, 10);
    text.erase(0, text.find(' ') + 1);
  }
  return fail(
    ec::invalid_argument, std::to_string(first_line_ + line - 1) + ":1: " + text);
}

// `old_size` is a size only if `old` is not null.
void* lua_script::allocate(
  void* self, void* old, std::size_t old_size, std::size_t size) {
  auto& script = *static_cast<lua_script*>(self);
  const auto before = old == nullptr ? 0 : old_size;
  if (size > before && script.used_bytes_ + size - before > script.limits_.bytes_max)
    return nullptr;
  if (size == 0) {
    std::free(old);
    script.used_bytes_ -= before;
    return nullptr;
  }
  auto* result = std::realloc(old, size);
  if (result != nullptr)
    script.used_bytes_ += size - before;
  return result;
}

} // namespace troupe::router
