troupe_library(NAME storage_log
  SOURCES
    frame.cpp
    index.cpp
    lost_records.cpp
    node_log.cpp
    recovery.cpp
    replica_files.cpp
    segment.cpp
    stretch_read.cpp
    synced_mark.cpp
  DEPS troupe::storage_store)
