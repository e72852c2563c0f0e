troupe_library(NAME apps_lab_check LEVEL 1
  SOURCES
    counters.cpp
    executed_requests.cpp
    high_water.cpp
    history.cpp
    history_file.cpp
    ledger.cpp
    linearizability.cpp
    lists.cpp
    lost_records.cpp
    moved_rows.cpp
    progress.cpp
    queues.cpp
    registers.cpp
    replayed_writes.cpp
    replication_checker.cpp
    run_checks.cpp
    slot_checker.cpp
  DEPS troupe::apps_lab_plan troupe::router_redis_commands)
