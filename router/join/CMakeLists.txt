troupe_library(NAME router_join
  COLD
    admin.proto
    join_config.cpp
    join_part.cpp
    seed_folder.cpp
    seed_writer_actor.cpp
    token_registry.cpp
    token_line.cpp
    token_rpcs.cpp
  DEPS troupe::router_data troupe::cluster_keys troupe::cluster_membership)
