troupe_library(NAME monitor_alerts
  COLD
    alert.cpp
    alert_tracker.cpp
    alert_formats.cpp
    alert_gauges.cpp
    alert_repeater.cpp
    alert_rules.cpp
    alerts.proto
    alerts_actor.cpp
    alerts_config.cpp
    alerts_part.cpp
    alerts_wire.cpp
    cluster_news.cpp
    command_part.cpp
    own_alerts.cpp
    shard_info.cpp
    webhook_file.cpp
  DEPS troupe::router_redis_port
    troupe::monitor_stats troupe::monitor_journal troupe::actors_os troupe::actors_toml)
