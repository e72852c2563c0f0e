troupe_library(NAME router_front_limits
  SOURCES
    sync_actor.cpp
    gate_io.cpp
    key_io.cpp
    limiter.cpp
    tokens.proto
    tokens_wire.cpp
  COLD
    admin.proto
    limits_part.cpp
  DEPS troupe::router_front_proxy)
