troupe_library(NAME router_redis_rdb
  SOURCES
    dump_payload.cpp
    file_reader.cpp
    input.cpp
    format.cpp
    packed.cpp
    value_item.cpp
    value_reader.cpp
  DEPS troupe::router_redis_values ISAL::isal)
