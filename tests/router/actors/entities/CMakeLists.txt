troupe_test(RING unit
  SOURCES
    activation_test.cpp
    call_kind_test.cpp
    entity_model_test.cpp
    entity_values_test.cpp
    receipts_test.cpp
    recent_replies_test.cpp
  DEPS troupe::router_actors_entities)
