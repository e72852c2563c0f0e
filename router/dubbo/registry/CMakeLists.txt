troupe_library(NAME router_dubbo_registry LEVEL 1
  SOURCES bridge.cpp registrations.cpp rows_wire.cpp
  COLD bridge_actor.cpp config.cpp dubbo_part.cpp
  DEPS troupe::router_dubbo_import troupe::router_grpc_providers troupe::router_zookeeper_port)
