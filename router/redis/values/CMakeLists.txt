troupe_library(NAME router_redis_values
  SOURCES
    bitmap.cpp
    changed_rows.cpp
    counted_tree.cpp
    database.cpp
    database_statistics.cpp
    eviction.cpp
    hyperloglog.cpp
    key_index.cpp
    leases.cpp
    live_rows.cpp
    notes.cpp
    pattern.cpp
    recent_uses.cpp
    slot_database.cpp
    stored_hash.cpp
    stored_list.cpp
    stored_set.cpp
    stored_sorted_set.cpp
    stored_stream.cpp
  DEPS troupe::storage_model troupe::router_redis_protocol)
