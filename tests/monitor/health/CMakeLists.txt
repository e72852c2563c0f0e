troupe_test(RING unit
  SOURCES cluster_gauges_test.cpp
  DEPS troupe::monitor_health)
