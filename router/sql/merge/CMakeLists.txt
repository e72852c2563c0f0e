troupe_library(NAME router_sql_merge
  SOURCES
    clauses.cpp
    fields.cpp
    final_query.cpp
    merge.cpp
    shape.cpp
    slot_queries.cpp
    type_checks.cpp
  DEPS troupe::router_sql_syntax)
