troupe_test(RING integration SOURCES rocksdb_waiting_files_test.cpp DEPS troupe::storage_space)
