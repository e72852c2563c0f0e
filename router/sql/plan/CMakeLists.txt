troupe_library(NAME router_sql_plan
  SOURCES
    binding.cpp
    edits.cpp
    input.cpp
    inserts.cpp
    keys.cpp
    others.cpp
    plan.cpp
    rows.cpp
    sessions.cpp
    settings.cpp
    spread.cpp
  COLD
    copies.cpp
    definitions.cpp
    shows.cpp
    table_lists.cpp
  DEPS troupe::router_sql_merge)
