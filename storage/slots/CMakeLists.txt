troupe_library(NAME storage_slots
  SOURCES
    slot_mover.cpp
  DEPS troupe::storage_catalog)
