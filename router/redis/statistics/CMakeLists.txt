troupe_library(NAME router_redis_statistics
  LEVEL 1
  SOURCES
    keyspace_totals.cpp
  COLD
    keyspace_actor.cpp
    statistics.proto
    statistics_part.cpp
  DEPS troupe::router_redis_port)
