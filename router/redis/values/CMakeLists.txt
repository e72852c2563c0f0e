troupe_library(NAME router_redis_values
  SOURCES
    bitmap.cpp
    common_subsequence.cpp
    database_statistics.cpp
    hyperloglog.cpp
    keyspace_counters.cpp
    leases.cpp
    live_rows.cpp
    notes.cpp
    pattern.cpp
    small_hash.cpp
    stored_hash.cpp
  DEPS troupe::storage_model troupe::router_redis_protocol)
