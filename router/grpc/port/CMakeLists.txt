troupe_library(NAME router_grpc_port
  SOURCES
    call_exchange.cpp
    entrance_io.cpp
    gateway_actor.cpp
    request.cpp
    standard_wire.cpp
  COLD grpc_part.cpp reflection_wire.cpp
  DEPS troupe::router_grpc_protocol troupe::router_actors_listing)
