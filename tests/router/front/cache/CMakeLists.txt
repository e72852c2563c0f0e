troupe_test(RING unit
  SOURCES
    policy_test.cpp
    purge_desk_test.cpp
    store_test.cpp
  DEPS troupe::router_front_cache)
