troupe_library(NAME router_grpc_protocol
  SOURCES framing.cpp metadata.cpp status.cpp
  COLD standard.proto
  DEPS troupe::router_calls)
