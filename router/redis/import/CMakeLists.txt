troupe_library(NAME router_redis_import LEVEL 1
  SOURCES
    import.proto
    import_part.cpp
  DEPS troupe::router_redis_databases)
