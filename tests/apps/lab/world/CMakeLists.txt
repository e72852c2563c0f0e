troupe_test(RING unit
  SOURCES
    quiet_periods_test.cpp
    rebuilt_view_test.cpp
    world_options_test.cpp
  DEPS troupe::apps_lab_world)
