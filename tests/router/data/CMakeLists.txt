troupe_test(RING unit
  SOURCES
    call_order_test.cpp
    calls_model_test.cpp
    calls_refusal_test.cpp
    calls_slaves_test.cpp
    calls_test.cpp
    catalog_access_test.cpp
    forwards_test.cpp
    lost_replay_test.cpp
    lost_witnesses_test.cpp
    map_builder_test.cpp
    map_test.cpp
    replica_choice_test.cpp
    row_listing_test.cpp
    session_closings_test.cpp
    sessions_test.cpp
  DEPS troupe::router_redis_port)

troupe_test(RING actor
  SOURCES
    data_client_actor_test.cpp
    data_router_actor_test.cpp
    router_links_test.cpp
    world.cpp
  DEPS troupe::actors_sim troupe::router_redis_port)
