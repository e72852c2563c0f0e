troupe_library(NAME router_redis_values
  SOURCES
    bitmap.cpp
    common_subsequence.cpp
    counted_tree.cpp
    database_statistics.cpp
    hyperloglog.cpp
    leases.cpp
    live_rows.cpp
    notes.cpp
    pattern.cpp
    score_index.cpp
    small_hash.cpp
    stored_hash.cpp
    stored_list.cpp
    stored_set.cpp
    stored_sorted_set.cpp
    stored_stream.cpp
    stream_groups.cpp
    tree_editor.cpp
    tree_path.cpp
  DEPS troupe::storage_model troupe::router_redis_protocol)
