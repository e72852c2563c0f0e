troupe_test(RING integration
  SOURCES
    disk_contract_test.cpp
    fiber_test.cpp
    posix_program_test.cpp
    posix_writes_test.cpp
    process_test.cpp
  DEPS troupe::actors_sim troupe::apps_local)
