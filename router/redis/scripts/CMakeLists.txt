troupe_library(NAME router_redis_scripts
  SOURCES
    script_book.cpp
    script_feature.cpp
  COLD
    keeper.cpp
    keeper_actor.cpp
    scripts_part.cpp
    stored_script.cpp
  DEPS troupe::router_data troupe::router_redis_commands troupe::router_redis_databases ZLIB::ZLIB)
