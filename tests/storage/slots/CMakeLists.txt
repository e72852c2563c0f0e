troupe_test(RING unit
  SOURCES slot_mover_test.cpp
  DEPS troupe::storage_slots)
