troupe_test(RING unit
  SOURCES
    keyspace_totals_test.cpp
  DEPS troupe::router_redis_statistics)
