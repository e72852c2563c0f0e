troupe_test(RING unit
  SOURCES
    blocking_test.cpp
    client_test.cpp
    core_test.cpp
    event_flags_test.cpp
    inboxes_test.cpp
    wire_test.cpp
  DEPS troupe::router_redis_pubsub)
