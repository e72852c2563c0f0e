troupe_test(RING unit
  SOURCES setting_rules_test.cpp
  DEPS troupe::monitor_inventory)
