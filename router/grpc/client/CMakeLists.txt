troupe_library(NAME router_grpc_client
  SOURCES backlog.cpp call.cpp call_gate.cpp channel_io.cpp nghttp2_client.cpp suspect_gate.cpp
  DEPS troupe::router_grpc_protocol)
