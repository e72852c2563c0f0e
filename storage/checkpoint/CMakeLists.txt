troupe_library(NAME storage_checkpoint
  SOURCES
    copy_fetcher_actor.cpp
    copy_source_actor.cpp
    copy_transfer.cpp
    copy_wire.cpp
    incoming_copy.cpp
  COLD copy.proto
  DEPS troupe::storage_store troupe::storage_replica)
