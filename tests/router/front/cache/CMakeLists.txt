troupe_test(RING unit
  SOURCES
    flights_test.cpp
    policy_test.cpp
    purge_tracker_test.cpp
    store_test.cpp
  DEPS troupe::router_front_cache)
