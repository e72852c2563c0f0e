troupe_test(RING unit SOURCES call_gate_test.cpp suspect_gate_test.cpp
  DEPS troupe::router_grpc_client)

troupe_test(RING simulation LONG 15 SOURCES connection_sim.cpp DEPS troupe::router_grpc_client)

troupe_fuzzer(grpc_client_fuzz.cpp
  router/grpc/client/call.cpp router/grpc/client/nghttp2_client.cpp
  router/grpc/protocol/framing.cpp router/grpc/protocol/metadata.cpp
  DEPS troupe::router_grpc_client)
