troupe_library(NAME router_front_cache
  COLD
    cache_part.cpp
  DEPS troupe::router_front_proxy)
