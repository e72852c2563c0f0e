troupe_test(RING unit
  SOURCES byte_queue_test.cpp
  DEPS troupe::actors_remote)
