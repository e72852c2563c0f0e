troupe_test(RING unit
  SOURCES
    api_request_test.cpp
    changed_value_test.cpp
    client_fields_test.cpp
    port_config_test.cpp
    watch_registry_test.cpp
  DEPS troupe::monitor_http)

troupe_test(RING actor
  SOURCES api_actor_test.cpp
  DEPS troupe::actors_sim troupe::monitor_http)
