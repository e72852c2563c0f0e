troupe_test(RING unit
  SOURCES
    damaged_test.cpp
    merge_test.cpp
    values_test.cpp
  DEPS troupe::router_sql_merge)
