troupe_library(NAME router_sql_advice
  LEVEL 1
  SOURCES
    query_log.cpp
    tally.cpp
    verdict.cpp
  COLD
    advice.proto
    advice_part.cpp
    basis_wire.cpp
    commands.cpp
  DEPS troupe::router_sql_keeper troupe::router_sql_port ZLIB::ZLIB)
