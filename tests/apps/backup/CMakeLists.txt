troupe_test(RING unit
  SOURCES manifest_test.cpp repository_choice_test.cpp request_window_test.cpp
  DEPS troupe::apps_backup)

troupe_fuzzer(formats_fuzz.cpp router/sessions/stored_value_wire.cpp
  DEPS troupe::apps_backup troupe::apps_node)
