troupe_test(RING unit
  SOURCES diagnosis_test.cpp
  DEPS troupe::storage_sickness)
