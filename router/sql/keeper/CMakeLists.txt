troupe_library(NAME router_sql_keeper
  DEPS troupe::router_sql_port)
