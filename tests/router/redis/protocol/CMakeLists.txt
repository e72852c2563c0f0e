troupe_test(RING unit
  SOURCES
    parser_test.cpp
    read_reply_test.cpp
    reply_parts_test.cpp
    reply_test.cpp
  DEPS troupe::router_redis_protocol)
