troupe_test(RING unit
  SOURCES
    manager_test.cpp
  DEPS troupe::router_redis_scripts)
