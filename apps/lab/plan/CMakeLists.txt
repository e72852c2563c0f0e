troupe_library(NAME apps_lab_plan LEVEL 1
  SOURCES
    log_damage.cpp
    fault_plan.cpp
    focus.cpp
    mark_tally.cpp
    memory_file.cpp
    node_usage.cpp
    run_trace.cpp
    scenario.cpp
    sim_options.cpp
    words.cpp
    workload.cpp
  DEPS troupe::actors_sim troupe::router_calls troupe::apps_inject)
