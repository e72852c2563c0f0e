troupe_library(NAME router_sql_plan
  DEPS troupe::router_sql_merge)
