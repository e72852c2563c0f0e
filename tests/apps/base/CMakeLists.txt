troupe_test(RING actor
  SOURCES connection_actor_test.cpp
  DEPS troupe::actors_sim troupe::apps_base)
