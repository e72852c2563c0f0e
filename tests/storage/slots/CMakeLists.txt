troupe_test(RING unit
  SOURCES move_window_test.cpp slot_mover_test.cpp
  DEPS troupe::storage_slots)
