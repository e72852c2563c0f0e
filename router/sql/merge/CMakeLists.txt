troupe_library(NAME router_sql_merge
  DEPS troupe::router_sql_map)
