troupe_test(RING unit SOURCES call_exchange_test.cpp upload_buffer_test.cpp
  DEPS troupe::router_grpc_port)

troupe_fuzzer(grpc_port_fuzz.cpp
  router/http/gzip.cpp router/http/http2_head.cpp router/http/nghttp2_server.cpp
  router/grpc/protocol/framing.cpp router/grpc/protocol/metadata.cpp
  router/grpc/protocol/status.cpp
  router/grpc/port/call_exchange.cpp router/grpc/port/request.cpp
  DEPS troupe::router_grpc_port)
