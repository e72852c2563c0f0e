troupe_library(NAME alerts
  SOURCES
    alert_book.cpp
    alert_rules.cpp
    alerts_actor.cpp
    alerts_config.cpp
    alerts_part.cpp
    alerts_wire.cpp
    cluster_news.cpp
    tls_expiry.cpp
    webhook_door.cpp
    webhook_url.cpp
  PROTOS alerts.proto
  DEPS troupe::journal troupe_monitor_proto troupe_sql_proto OpenSSL::SSL)
