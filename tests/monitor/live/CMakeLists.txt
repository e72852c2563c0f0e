troupe_test(RING unit
  SOURCES live_history_test.cpp
  DEPS troupe::monitor_live)

troupe_test(RING actor
  SOURCES live_actor_test.cpp
  DEPS troupe::actors_sim troupe::monitor_live)
