troupe_test(RING unit
  SOURCES
    address_config_test.cpp
    address_lease_test.cpp
    connections_test.cpp
    departure_test.cpp
    recent_connections_test.cpp
  DEPS troupe::router_address)

troupe_test(RING integration NAME router_address_actor
  SOURCES address_actor_test.cpp
  DEPS troupe::actors_sim troupe::router_address)
