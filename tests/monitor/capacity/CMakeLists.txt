troupe_test(RING unit
  SOURCES capacity_test.cpp
  DEPS troupe::monitor_capacity)
