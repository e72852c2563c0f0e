troupe_test(RING unit
  SOURCES
    interpreter_test.cpp
  DEPS troupe::router_redis_lua)

troupe_fuzzer(lua_fuzz.cpp
  DEPS troupe::router_redis_lua)
