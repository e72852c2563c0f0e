troupe_test(RING unit
  SOURCES
    commands_test.cpp
    query_log_test.cpp
    tally_test.cpp
  DEPS troupe::router_sql_advice)
