troupe_library(NAME monitor_stats LEVEL 1
  SOURCES
    metrics_history.cpp
    metrics_history_actor.cpp
    prometheus.cpp
  COLD
    admin.proto
    traffic_part.cpp
  DEPS troupe::actors_parts)
