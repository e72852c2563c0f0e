troupe_test(RING unit
  SOURCES
    shrink_test.cpp
    sim_report_test.cpp
    sim_result_json_test.cpp
  DEPS troupe::apps_lab_run)

troupe_test(RING integration
  SOURCES run_sim_test.cpp
  DEPS troupe::apps_lab_run)
