troupe_test(RING unit
  SOURCES
    comparison_test.cpp
    guarded_clock_test.cpp
  DEPS troupe::storage_clocks)
