troupe_library(NAME router_grpc_entities
  SOURCES
    effects_wire.cpp
    entity_code.proto
    remote_entities_wire.cpp
    schema_wire.cpp
  DEPS troupe::router_actors_listing)

if(PROJECT_IS_TOP_LEVEL)
  install(FILES entity_code.proto DESTINATION include/troupe)
endif()
