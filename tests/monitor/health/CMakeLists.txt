troupe_test(RING unit
  SOURCES catch_up_test.cpp cluster_gauges_test.cpp
  DEPS troupe::monitor_health)
