troupe_test(RING unit
  SOURCES
    disk_test.cpp
    network_test.cpp
  DEPS troupe::actors_sim)

troupe_test(RING actor
  SOURCES transport_test.cpp
  DEPS troupe::actors_sim)
