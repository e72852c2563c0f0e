troupe_library(NAME apps_migration LEVEL 1
  SOURCES
    conversion.cpp
    old_log.cpp
    old_wire.cpp
    rocksdb_old_store.cpp
  COLD
    at_start.cpp
    migration.cpp
    old.proto
  DEPS troupe::storage_shards troupe::router_actors_entities)
