troupe_test(RING unit
  SOURCES
    focus_plan_test.cpp
    quiet_periods_test.cpp
    rebuilt_view_test.cpp
    world_options_test.cpp
  DEPS troupe::apps_lab_world)
