troupe_library(NAME router_backups LEVEL 1
  SOURCES slot_restore.cpp
  COLD
    backup_config.cpp
    backup_plan.cpp
    backups.proto
    backups_actor.cpp
    backups_part.cpp
    coordinator.cpp
    coordinator_actor.cpp
    cut_rpcs.cpp
    entries_wire.cpp
    entry_restore.cpp
    reasons.cpp
    restore_rpcs.cpp
    run_wire.cpp
    same_settings.cpp
    schedule_rpcs.cpp
    store_work.cpp
    upload_queue.cpp
    uploader_actor.cpp
    worker_actor.cpp
  DEPS
    troupe::router_actors_entities troupe::router_actors_jobs troupe::router_redis_commands
    troupe::router_zookeeper_tree troupe::storage_repository)
