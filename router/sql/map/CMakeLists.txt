troupe_library(NAME router_sql_map
  SOURCES
    map.cpp
  COLD
    admin.proto
    map.proto
    map_wire.cpp
  DEPS troupe::router_sql_protocol ZLIB::ZLIB)
