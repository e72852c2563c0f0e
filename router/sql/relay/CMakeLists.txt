troupe_library(NAME router_sql_relay
  DEPS troupe::router_sql_map)
