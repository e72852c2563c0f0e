troupe_library(NAME router_grpc_entities
  SOURCES
    chain_wire.cpp
    effects_wire.cpp
    entity_code.proto
    raw_answers.proto
    remote_entities_wire.cpp
    remote_turn_wire.cpp
    schema_wire.cpp
    sent_chain.cpp
    turn_rows_wire.cpp
    turn_stream_wire.cpp
    turn_window.cpp
    worker_client_wire.cpp
  DEPS troupe::router_actors_listing troupe::router_grpc_client)

if(PROJECT_IS_TOP_LEVEL)
  install(FILES entity_code.proto DESTINATION include/troupe)
endif()
