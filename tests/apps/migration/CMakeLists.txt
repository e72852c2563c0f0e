troupe_test(RING unit
  SOURCES
    conversion_test.cpp
    migration_test.cpp
  DEPS troupe::actors_sim troupe::apps_migration)

troupe_test(RING integration
  SOURCES rocksdb_old_store_test.cpp
  DEPS troupe::apps_migration)
