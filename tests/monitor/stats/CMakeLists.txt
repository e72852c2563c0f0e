troupe_test(RING unit
  SOURCES
    metrics_history_test.cpp
    prometheus_test.cpp
  DEPS troupe::monitor_stats)

troupe_test(RING actor
  SOURCES metrics_history_actor_test.cpp
  DEPS troupe::actors_sim troupe::monitor_stats)
