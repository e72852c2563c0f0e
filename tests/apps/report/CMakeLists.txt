troupe_test(RING unit
  SOURCES privacy_test.cpp
  DEPS troupe::apps_report)
