troupe_library(NAME router_redis_protocol
  SOURCES
    inline_request.cpp
    integer.cpp
    parser.cpp
    read_reply.cpp
    reply.cpp
  DEPS troupe::actors_base)
