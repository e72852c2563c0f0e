troupe_test(RING unit
  SOURCES
    database_list_test.cpp
    keyspace_tasks_test.cpp
    recent_count_test.cpp
  DEPS troupe::router_redis_databases)
