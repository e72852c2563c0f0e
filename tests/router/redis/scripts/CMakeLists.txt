troupe_test(RING unit
  SOURCES
    keeper_test.cpp
  DEPS troupe::router_redis_scripts)
