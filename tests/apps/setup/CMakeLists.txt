troupe_test(RING unit
  SOURCES
    config_plan_test.cpp
    own_address_test.cpp
    token_input_test.cpp
  DEPS troupe::apps_setup)
