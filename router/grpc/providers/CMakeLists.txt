troupe_library(NAME router_grpc_providers
  SOURCES forwarding_wire.cpp
  COLD
    admin.proto
    adopter_actor.cpp
    adoption_wire.cpp
    discovery_wire.cpp
    lease_io.cpp
    providers_part.cpp
    server_spec.cpp
    spec_wire.cpp
    wanted_servers.cpp
  DEPS troupe::router_grpc_client troupe::router_grpc_entities)
