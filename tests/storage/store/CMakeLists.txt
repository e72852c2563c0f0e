troupe_test(RING unit
  SOURCES
    directory_test.cpp
    memory_store_test.cpp
    store_config_test.cpp
    store_wire_test.cpp
  DEPS troupe::actors_sim troupe::storage_store)

troupe_test(RING integration
  SOURCES
    faulty_file_system.cpp
    rocksdb_faults_test.cpp
    rocksdb_store_test.cpp
  DEPS troupe::storage_store)
