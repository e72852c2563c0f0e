troupe_test(RING unit
  SOURCES
    parts_test.cpp
    readable_test.cpp
    troubles_test.cpp
  DEPS troupe::actors_parts)
