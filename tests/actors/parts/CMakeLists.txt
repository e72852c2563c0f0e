troupe_test(RING unit
  SOURCES
    output_test.cpp
    parts_test.cpp
    readable_test.cpp
    alerts_test.cpp
  DEPS troupe::actors_parts)
