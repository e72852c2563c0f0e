troupe_test(RING unit
  SOURCES former_names_test.cpp gateway_test.cpp
  DEPS troupe::legacy)
