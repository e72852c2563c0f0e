troupe_test(RING simulation LONG 15 SOURCES connection_sim.cpp DEPS troupe::router_grpc_client)

troupe_fuzzer(grpc_client_fuzz.cpp
  router/grpc/client/call.cpp router/grpc/client/nghttp2_client.cpp
  router/grpc/protocol/framing.cpp router/grpc/protocol/metadata.cpp)
if(TARGET grpc_client_fuzz)
  target_link_libraries(grpc_client_fuzz PRIVATE troupe::router_grpc_client)
endif()
