troupe_test(RING unit
  SOURCES
    domains_test.cpp
    dumps_sim_test.cpp
    group_world.cpp
    mysql_sim_test.cpp
    mysql_statements_test.cpp
    newcomers_test.cpp
    old_data_sim_test.cpp
    posix_server_test.cpp
    relay_log_test.cpp
    restored_catalog_test.cpp
    server_model.cpp
    statements_test.cpp
    supervisor_sim_test.cpp
  DEPS troupe::router_sql_supervisor)

troupe_test(RING actor
  SOURCES agent_actor_test.cpp
  DEPS troupe::actors_sim troupe::router_sql_supervisor)
