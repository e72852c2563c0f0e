troupe_test(RING unit
  SOURCES
    backup_key_test.cpp
    faults_test.cpp
    repository_test.cpp
  DEPS troupe::storage_repository)
