troupe_test(RING unit
  SOURCES
    batch_writer_test.cpp
    database_map_test.cpp
    translation_test.cpp
  DEPS troupe::apps_redis)
