troupe_test(RING unit
  SOURCES
    founding_test.cpp
    founding_wire_test.cpp
    identity_store_test.cpp
    model_test.cpp
  DEPS troupe::actors_sim troupe::cluster_founding)
