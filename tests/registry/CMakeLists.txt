troupe_test(RING unit
  SOURCES
    gossip_test.cpp
    owner_table_test.cpp
    owner_watch_test.cpp
    provider_controls_test.cpp
    registry_config_test.cpp
    registry_core_test.cpp
    registry_wire_test.cpp
    subscriptions_test.cpp
    table_test.cpp
  DEPS troupe::registry)

troupe_test(RING actor
  SOURCES registry_actor_test.cpp
  DEPS troupe::actors_sim troupe::registry)
