troupe_library(NAME router_redis_pubsub
  SOURCES
    blocked_command.cpp
    client.cpp
    core.cpp
    event_flags.cpp
    feature.cpp
    hub.cpp
    hub_actor.cpp
    inboxes.cpp
    interest_table.cpp
    peer.cpp
    sentinel_channels.cpp
    pubsub.proto
    pubsub_wire.cpp
    waiting_lines.cpp
  COLD
    admin.proto
    config.cpp
    pubsub_part.cpp
    unblock.cpp
  DEPS troupe::router_redis_databases)
