troupe_library(NAME storage_slots
  SOURCES
    mover_config.cpp
    slot_mover.cpp
  DEPS troupe::storage_catalog)
