troupe_library(NAME router_front_limits
  COLD
    limits_part.cpp
  DEPS troupe::router_front_proxy)
