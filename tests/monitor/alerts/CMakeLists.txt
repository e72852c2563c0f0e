troupe_test(RING unit
  SOURCES alerts_test.cpp own_alerts_test.cpp shard_info_test.cpp webhook_test.cpp
  DEPS troupe::monitor_alerts)
