troupe_test(RING unit
  SOURCES
    parameters_test.cpp
    relay_test.cpp
  DEPS troupe::router_sql_relay)
