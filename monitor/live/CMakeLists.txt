troupe_library(NAME monitor_live LEVEL 1
  SOURCES
    live.proto
    live_wire.cpp
    seconds.cpp
  COLD
    live_actor.cpp
    live_history.cpp
    live_part.cpp
    request_meter.cpp
  DEPS troupe::actors_parts troupe::cluster_membership)
