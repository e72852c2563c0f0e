troupe_test(RING unit
  SOURCES
    fault_table_test.cpp
    fault_kind_test.cpp
  DEPS troupe::apps_lab_cores troupe::apps_lab_world troupe::apps_lab_chaos)

troupe_test(RING actor
  SOURCES injector_actor_test.cpp
  DEPS troupe::actors_sim troupe::apps_inject)
