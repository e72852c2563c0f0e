troupe_test(RING unit
  SOURCES
    stored_json_test.cpp
    type_check_test.cpp
    type_record_test.cpp
  DEPS troupe::router_actors_types)
