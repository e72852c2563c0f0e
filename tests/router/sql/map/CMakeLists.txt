troupe_test(RING unit
  SOURCES
    map_test.cpp
  DEPS troupe::router_sql_map)
