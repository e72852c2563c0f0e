troupe_test(RING unit
  SOURCES
    seed_folder_test.cpp
    token_registry_test.cpp
  DEPS troupe::router_join)
