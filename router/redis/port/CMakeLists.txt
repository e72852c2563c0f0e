troupe_library(NAME router_redis_port
  SOURCES
    call_options.cpp
    clients_io.cpp
    cluster_replies.cpp
    cluster_view.cpp
    command_batch.cpp
    command_replies.cpp
    command_stats.cpp
    connection_io.cpp
    direct_reader_io.cpp
    facts_io.cpp
    info.cpp
    info_feature_io.cpp
    local_shards.cpp
    mailbox_io.cpp
    outcome_reply.cpp
    pipeline.cpp
    port_commands.cpp
    port_config.cpp
    port_io.cpp
    resp_metrics.cpp
  COLD
    admin.proto
    redis_part.cpp
  DEPS troupe::router_calls troupe::router_redis_commands)
