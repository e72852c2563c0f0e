troupe_library(NAME apps_backup
  COLD
    commands.cpp
    files.cpp
    last_resort.cpp
    live_backup.cpp
    manifest.cpp
    progress.cpp
    repository_choice.cpp
    repository_reading.cpp
    repository_upload.cpp
    restore.cpp
    shard_copies.cpp
    target_checks.cpp
    verify.cpp
  DEPS troupe::apps_shell troupe::router_backups troupe::router_actors_jobs troupe::storage_repository)
