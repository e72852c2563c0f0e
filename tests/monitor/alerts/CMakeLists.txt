troupe_test(RING unit
  SOURCES alerts_test.cpp
  DEPS troupe::monitor_alerts)
