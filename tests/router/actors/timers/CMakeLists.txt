troupe_test(RING unit
  SOURCES
    timer_queue_test.cpp
  DEPS troupe::router_actors_entities)
