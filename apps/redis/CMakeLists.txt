troupe_library(NAME apps_redis LEVEL 1
  SOURCES
    batch_writer.cpp
    comparison.cpp
    rdb_writer.cpp
    snapshot.cpp
    steps.cpp
    target.cpp
  COLD
    commands.cpp
    data_file.cpp
    database_map.cpp
    export.cpp
    follow.cpp
    import.cpp
    import_run.cpp
    live_comparison.cpp
    replication_feed.cpp
    source_link.cpp
  DEPS troupe::apps_backup troupe::router_redis_import)
