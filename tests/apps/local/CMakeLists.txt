troupe_test(RING unit
  SOURCES
    error_rate_test.cpp
    layout_test.cpp
    log_excerpt_test.cpp
    options_test.cpp
    readiness_test.cpp
  DEPS troupe::apps_local)
