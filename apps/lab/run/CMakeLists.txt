troupe_library(NAME apps_lab_run
  COLD
    chaos_command.cpp
    run_sim.cpp
    seed_runner.cpp
    shrink.cpp
    sim_command.cpp
    sim_report.cpp
  DEPS troupe::apps_lab_cores troupe::apps_lab_world troupe::apps_lab_chaos)

# The name by which programs with a workload link the simulator.
add_library(troupe::lab ALIAS ${TROUPE_LIBRARY})
