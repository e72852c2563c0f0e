troupe_library(NAME monitor_stats
  COLD
    admin.proto
    metrics_history.cpp
    metrics_history_actor.cpp
    prometheus.cpp
    traffic_part.cpp
  DEPS troupe::actors_parts)
