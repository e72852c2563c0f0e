troupe_library(NAME router_join
  COLD
    admin.proto
    join_config.cpp
    join_part.cpp
    seed_folder.cpp
    seed_writer_actor.cpp
    token_book.cpp
    token_line.cpp
    token_questions.cpp
  DEPS troupe::router_data troupe::cluster_keys troupe::cluster_membership)
