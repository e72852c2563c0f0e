troupe_test(RING unit
  SOURCES rights_test.cpp
  DEPS troupe::actors_access)
