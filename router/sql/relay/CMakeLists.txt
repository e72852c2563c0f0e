troupe_library(NAME router_sql_relay
  SOURCES
    binary_row.cpp
    parameters.cpp
    relay.cpp
  DEPS troupe::router_sql_map)
