troupe_library(NAME router_redis_databases LEVEL 1
  SOURCES
    database_list.cpp
    directory.cpp
    key_walk.cpp
    keyspace_tasks.cpp
    recent_count.cpp
    shard_client.cpp
    spread_scan.cpp
  COLD
    actions_wire.cpp
    admin.proto
    database_ports.cpp
    databases_actor.cpp
    databases_part.cpp
  DEPS troupe::router_data troupe::router_redis_commands)
