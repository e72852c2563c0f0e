troupe_library(NAME router_redis_lua
  SOURCES
    lua_bit.cpp
    lua_interpreter.cpp
    lua_json.cpp
    lua_message_pack.cpp
    lua_redis.cpp
    lua_replies.cpp
    lua_run.cpp
    lua_sandbox.cpp
    lua_strings.cpp
    lua_struct.cpp
    posix_ticks.cpp
    script_text.cpp
  DEPS troupe::router_redis_protocol Lua::lua51 OpenSSL::Crypto)
target_compile_definitions(${TROUPE_LIBRARY} PRIVATE ${TROUPE_LUA51_NAMES})
