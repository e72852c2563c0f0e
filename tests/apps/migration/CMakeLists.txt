troupe_test(RING unit
  SOURCES
    conversion_test.cpp
    migration_test.cpp
  DEPS troupe::actors_sim troupe::apps_migration)
