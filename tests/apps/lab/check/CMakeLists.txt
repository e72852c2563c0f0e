troupe_test(RING unit
  SOURCES
    checkers_test.cpp
    counters_test.cpp
    executed_requests_test.cpp
    history_file_test.cpp
    ledger_test.cpp
    linearizability_test.cpp
    lists_test.cpp
    lost_records_test.cpp
    masterships_test.cpp
    moved_rows_test.cpp
    progress_test.cpp
    register_sessions_test.cpp
    registers_test.cpp
    replayed_writes_test.cpp
    replication_checker_test.cpp
    slot_checker_test.cpp
  DEPS troupe::apps_lab_check)
