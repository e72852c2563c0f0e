troupe_library(NAME router_redis_scripts
  SOURCES
    script_cache.cpp
    script_feature.cpp
  COLD
    manager.cpp
    manager_actor.cpp
    scripts_part.cpp
    stored_script.cpp
  DEPS troupe::router_data troupe::router_redis_commands troupe::router_redis_databases ZLIB::ZLIB)
