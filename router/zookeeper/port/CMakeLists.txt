troupe_library(NAME router_zookeeper_port
  SOURCES hub_actor.cpp port_io.cpp reads.cpp server.cpp
  COLD admin.proto reports_actor.cpp words.cpp zookeeper_part.cpp
  DEPS troupe::router_data troupe::router_http troupe::router_zookeeper_tree)
