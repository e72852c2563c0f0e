/// The libraries of scripts.
#pragma once

#include "router/redis/lua/lua_run.hpp"

#include <string>
#include <string_view>

namespace troupe::router::redis::lua {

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

/// Pops the result of a script, and appends the reply to its client.
void pop_reply(lua_State* in, const script_request& to, std::string& out);

} // namespace troupe::router::redis::lua
