troupe_test(RING unit
  SOURCES key_histories_test.cpp
  DEPS troupe::apps_lab_cores)
