troupe_test(RING unit
  SOURCES
    index_test.cpp
    lost_records_test.cpp
    node_log_cost_test.cpp
    node_log_damage_test.cpp
    node_log_test.cpp
    replica_files_test.cpp
  DEPS troupe::actors_sim troupe::storage_log)
