troupe_test(RING unit
  SOURCES
    dump_payload_test.cpp
    file_reader_test.cpp
    fuzz_entry.cpp
    fuzz_test.cpp
  DEPS troupe::router_redis_rdb)

troupe_fuzzer(rdb_fuzz.cpp tests/router/redis/rdb/fuzz_entry.cpp
  DEPS troupe::router_redis_rdb)
