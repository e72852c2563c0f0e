troupe_test(RING unit
  SOURCES manifest_test.cpp
  DEPS troupe::apps_backup)
