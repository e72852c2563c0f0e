troupe_library(NAME actors_limits
  COLD
    limits_config.cpp
    limits_part.cpp
    posix_resources.cpp
    ticker_actor.cpp
  DEPS troupe::actors_net troupe::actors_parts)
