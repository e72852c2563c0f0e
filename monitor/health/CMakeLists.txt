troupe_library(NAME monitor_health
  COLD
    catch_up.cpp
    catch_up_actor.cpp
    catch_up_wire.cpp
    cluster_gauges.cpp
    data_check_actor.cpp
    gauges_actor.cpp
    health.proto
    health_part.cpp
    posix_figures.cpp
    tls_expiry.cpp
  DEPS troupe::monitor_alerts troupe::router_backups)
