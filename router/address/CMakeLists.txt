troupe_library(NAME router_address
  COLD
    address_actor.cpp
    address_config.cpp
    address_lease.cpp
    address_part.cpp
    connections.cpp
    departure.cpp
    posix_connections.cpp
    posix_prerequisites.cpp
    recent_actor.cpp
    recent_connections.cpp
  DEPS troupe::actors_net troupe::router_data)
