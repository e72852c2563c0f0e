// The library `redis`. Source: Redis Lua API reference, as of Redis 7.0.
#include "router/redis/lua/lua_run.hpp"
#include "router/redis/lua/script_text.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <utility>

#include <boost/container/small_vector.hpp>
#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

constexpr auto call_work = 100;

using call_words = boost::container::small_vector<std::string_view, 8>;

[[noreturn]] void raise_reply(lua_State* in, std::string_view text) {
  push_error_table(in, text);
  lua_error(in);
  std::abort();
}

/// Lua would turn the host's exception into an error that a script can catch.
template <class Function>
void use_host(lua_State* in, Function use) {
  auto& run = run_of(in);
  charge(in, call_work); // Also keeps a script that is stopped from the host.
  try {
    use(*run.host);
  } catch (...) {
    run.failure = std::current_exception();
  }
  if (run.failure)
    stop_script(in, script_stop::by_host);
}

/// Replaces a number by its text. Lua's own conversion has only 14 digits.
void spell_number(lua_State* in, int index) {
  constexpr auto exact_max = 1e15;
  const auto x = lua_tonumber(in, index);
  if (std::abs(x) < exact_max && x == std::floor(x) && (x != 0 || !std::signbit(x))) {
    const auto digits = fmt::format_int{to_integer(x)};
    lua_pushlstring(in, digits.data(), digits.size());
  } else {
    push_text(in, fmt::format("{:.17g}", x));
  }
  lua_replace(in, index);
}

/// Reads all arguments. Returns Redis's error, or null.
const char* read_request(lua_State* in, call_words& out) {
  const auto count = lua_gettop(in);
  if (count == 0)
    return "ERR Please specify at least one argument for this redis lib call";
  out.reserve(static_cast<std::size_t>(count));
  auto bytes = std::uint64_t{0};
  for (auto i = 1; i <= count; ++i) {
    if (lua_type(in, i) == LUA_TNUMBER)
      spell_number(in, i);
    else if (lua_type(in, i) != LUA_TSTRING)
      return "ERR Lua redis lib command arguments must be strings or integers";
    bytes += out.emplace_back(text_at(in, i)).size();
  }
  check_room(in, bytes);
  charge(in, 4 * out.size() + bytes / 32);
  return nullptr;
}

/// Pushes the reply. Returns whether it is an error.
bool push_result_of_call(lua_State* in) {
  auto request = call_words{};
  if (const auto* wrong = read_request(in, request)) {
    push_error_table(in, wrong);
    return true;
  }
  auto& run = run_of(in);
  auto reply = std::string{};
  auto result = script_host::call_result{};
  use_host(in, [&](script_host& host) {
    result = host.call({request.data(), request.size()}, run.protocol, reply);
  });
  if (result.stops)
    stop_script(in, script_stop::by_host);
  const auto work = std::min(result.work, script_work_max);
  run.host_work += work;
  run.work += work;
  charge(in, reply.size() / 8);
  lua_settop(in, 0); // The arguments may fill the stack.
  push_reply(in, reply);
  if (reply.front() != '-')
    return false;
  lua_pushboolean(in, 1);
  lua_setfield(
    in, -2, "ignore_error_stats_update"); // Redis has it, so scripts may see it.
  return true;
}

int redis_call(lua_State* in) { return push_result_of_call(in) ? lua_error(in) : 1; }

int redis_pcall(lua_State* in) {
  push_result_of_call(in);
  return 1;
}

/// The global `pcall`. In Redis it returns the text of an error table.
int pcall_with_text(lua_State* in) {
  luaL_checkany(in, 1);
  const auto status = lua_pcall(in, lua_gettop(in) - 1, LUA_MULTRET, 0);
  charge(in, 4);
  lua_pushboolean(in, status == 0 ? 1 : 0);
  lua_insert(in, 1);
  if (status != 0 && lua_istable(in, -1)) {
    lua_getfield(in, -1, "err");
    lua_remove(in, lua_isstring(in, -1) != 0 ? -2 : -1);
  }
  return lua_gettop(in);
}

/// Else pushes an error table.
bool has_one_text(lua_State* in) {
  if (lua_gettop(in) == 1 && lua_type(in, 1) == LUA_TSTRING)
    return true;
  push_error_table(in, "ERR wrong number or type of arguments");
  return false;
}

int redis_error_reply(lua_State* in) {
  if (has_one_text(in)) {
    const auto text = std::string_view{lua_tostring(in, 1)};
    push_error_table(in, text.substr(text.starts_with('-') ? 1 : 0));
  }
  return 1;
}

int redis_status_reply(lua_State* in) {
  if (has_one_text(in)) {
    lua_newtable(in);
    lua_pushvalue(in, 1);
    lua_setfield(in, -2, "ok");
  }
  return 1;
}

int redis_sha1hex(lua_State* in) {
  if (lua_gettop(in) != 1)
    raise_reply(in, "ERR wrong number of arguments");
  const auto text = text_at(in, 1);
  charge(in, call_work + text.size() / 4);
  push_text(in, script_digest(text));
  return 1;
}

int redis_log(lua_State* in) {
  constexpr auto line_bytes_max = std::size_t{1'000};
  const auto count = lua_gettop(in);
  if (count < 2)
    raise_reply(in, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(in, 1) == 0)
    raise_reply(in, "ERR First argument must be a number (log level).");
  const auto level = to_integer(lua_tonumber(in, 1));
  if (level < 0 || level > 3)
    raise_reply(in, "ERR Invalid debug level.");
  auto line = std::string{};
  for (auto i = 2; i <= count && line.size() < line_bytes_max; ++i)
    if (lua_isstring(in, i) != 0)
      line.append(i > 2 ? " " : "").append(text_at(in, i).substr(0, line_bytes_max));
  line.resize(std::min(line.size(), line_bytes_max));
  use_host(in, [&](script_host& host) { host.log(static_cast<int>(level), line); });
  return 0;
}

int redis_setresp(lua_State* in) {
  if (lua_gettop(in) != 1)
    raise_reply(in, "ERR redis.setresp() requires one argument.");
  const auto version = to_integer(lua_tonumber(in, 1));
  if (version != 2 && version != 3)
    raise_reply(in, "ERR RESP version must be 2 or 3.");
  run_of(in).protocol = version == 2 ? resp_version::two : resp_version::three;
  return 0;
}

/// The log always has all effects of a script, so this only checks its argument.
int redis_set_repl(lua_State* in) {
  if (lua_gettop(in) != 1)
    raise_reply(in, "ERR redis.set_repl() requires two arguments.");
  const auto flags = to_integer(lua_tonumber(in, 1));
  if (flags < 0 || flags > 3)
    raise_reply(
      in,
      "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  return 0;
}

int redis_replicate_commands(lua_State* in) {
  lua_pushboolean(in, 1);
  return 1;
}

int redis_acl_check_cmd(lua_State* in) {
  auto request = call_words{};
  if (const auto* wrong = read_request(in, request))
    raise_reply(in, wrong);
  auto permit = script_permit{};
  use_host(in, [&](script_host& host) {
    permit = host.permit_of({request.data(), request.size()});
  });
  if (permit == script_permit::unknown_command)
    raise_reply(in, "ERR Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(in, permit == script_permit::granted ? 1 : 0);
  return 1;
}

// These two answer as Redis does outside of its debugger.
int redis_breakpoint(lua_State* in) {
  lua_pushboolean(in, 0);
  return 1;
}
int redis_debug(lua_State* /*in*/) { return 0; }

} // namespace

void push_redis_library(lua_State* in) {
  lua_register(in, "pcall", pcall_with_text);
  static constexpr auto functions = std::to_array<luaL_Reg>(
    {{"acl_check_cmd", redis_acl_check_cmd},
     {"breakpoint", redis_breakpoint},
     {"call", redis_call},
     {"debug", redis_debug},
     {"error_reply", redis_error_reply},
     {"log", redis_log},
     {"pcall", redis_pcall},
     {"replicate_commands", redis_replicate_commands},
     {"set_repl", redis_set_repl},
     {"setresp", redis_setresp},
     {"sha1hex", redis_sha1hex},
     {"status_reply", redis_status_reply}});
  static constexpr auto numbers = std::to_array<std::pair<const char*, int>>(
    {{"LOG_DEBUG", 0},
     {"LOG_VERBOSE", 1},
     {"LOG_NOTICE", 2},
     {"LOG_WARNING", 3},
     {"REPL_NONE", 0},
     {"REPL_AOF", 1},
     {"REPL_SLAVE", 2},
     {"REPL_REPLICA", 2},
     {"REPL_ALL", 3},
     {"REDIS_VERSION_NUM", 0x07000f}});
  lua_newtable(in);
  add_functions(in, functions);
  for (const auto& x : numbers) {
    lua_pushinteger(in, x.second);
    lua_setfield(in, -2, x.first);
  }
  lua_pushliteral(in, "7.0.15");
  lua_setfield(in, -2, "REDIS_VERSION");
}

} // namespace troupe::router::redis::lua
