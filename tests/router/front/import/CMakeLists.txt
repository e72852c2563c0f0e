troupe_test(RING unit
  SOURCES locations_test.cpp sites_test.cpp syntax_test.cpp translate_test.cpp variables_test.cpp
  DEPS troupe::router_front_import)

troupe_fuzzer(documents_fuzz.cpp actors/base/text_gate.cpp
  DEPS troupe::router_front_import troupe::router_rules troupe::router_actors_jobs)
