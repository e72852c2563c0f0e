troupe_test(RING unit
  SOURCES
    client_words_test.cpp
    fault_requests_test.cpp
    nemesis_test.cpp
    run_record_test.cpp
  DEPS troupe::apps_lab_chaos)

troupe_test(RING integration
  SOURCES app_load_test.cpp
  DEPS troupe::apps_lab_chaos)
