troupe_library(NAME router_actors_jobs LEVEL 1
  SOURCES
    cron.cpp
    job.cpp
    job_changes.cpp
    job_invariants.cpp
    job_wire.cpp
    jobs_actor.cpp
    posix_time_zones.cpp
    running_job.cpp
    schedule.cpp
    shard_jobs.cpp
    shard_watch.cpp
  COLD
    job.proto
    job_commands.cpp
    job_text.cpp
    jobs.proto
    jobs_config.cpp
    jobs_part.cpp
  DEPS troupe::router_actors_entities absl::time)
