troupe_test(RING unit
  SOURCES
    fault_plan_test.cpp
    focus_test.cpp
    node_usage_test.cpp
    run_trace_test.cpp
    scenario_test.cpp
    sim_options_test.cpp
  DEPS troupe::apps_lab_plan)
