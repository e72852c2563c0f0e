troupe_test(RING unit
  SOURCES
    figures_test.cpp
    recorder_test.cpp
    stored_series_test.cpp
    window_test.cpp
  DEPS troupe::monitor_series)
