troupe_test(RING unit
  SOURCES slot_restore_test.cpp
  DEPS troupe::router_backups)
