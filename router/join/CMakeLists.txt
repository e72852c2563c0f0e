troupe_library(NAME router_join
  COLD
    admin.proto
    join_part.cpp
    seed_folder.cpp
    token_registry.cpp
    token_line.cpp
  DEPS troupe::router_data troupe::cluster_keys troupe::cluster_membership)
