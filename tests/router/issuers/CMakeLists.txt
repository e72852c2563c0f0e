troupe_test(RING unit
  SOURCES
    fetch_plan_test.cpp
    fetch_test.cpp
    stored_keys_test.cpp
  DEPS troupe::router_issuers)
