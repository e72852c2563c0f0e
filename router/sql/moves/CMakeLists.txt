troupe_library(NAME router_sql_moves
  DEPS troupe::router_sql_keeper)
