troupe_test(RING unit
  SOURCES entry_test.cpp
  DEPS troupe::entry)
