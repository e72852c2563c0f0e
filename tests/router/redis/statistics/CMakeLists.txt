troupe_test(RING unit
  SOURCES
    count_book_test.cpp
  DEPS troupe::router_redis_statistics)
