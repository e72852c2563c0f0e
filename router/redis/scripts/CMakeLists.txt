troupe_library(NAME router_redis_scripts
  SOURCES
    script_cache.cpp
    script_feature.cpp
  COLD
    manager.cpp
    scripts_part.cpp
  DEPS troupe::router_data troupe::router_redis_commands troupe::router_redis_databases ZLIB::ZLIB)
