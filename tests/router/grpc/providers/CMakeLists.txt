troupe_test(RING unit SOURCES forwarding_test.cpp providers_test.cpp
  DEPS troupe::router_grpc_providers troupe::actors_sim)
