troupe_test(RING unit
  SOURCES
    damage_alarm_test.cpp
    data_bytes_test.cpp
    data_wire_test.cpp
    open_replica_test.cpp
    outbox_pages_test.cpp
    replica_reconciler_test.cpp
    round_pacer_test.cpp
    shard_rows_test.cpp
    storage_config_test.cpp
    waiting_answers_test.cpp
  DEPS troupe::actors_sim troupe::storage_shards)

troupe_test(RING actor
  SOURCES
    applier_actor_test.cpp
    backups_actor_test.cpp
    beat_bundler_actor_test.cpp
    copy_actors_test.cpp
    log_writer_actor_test.cpp
    replica_actor_test.cpp
    row_loader_actor_test.cpp
    scrubber_actor_test.cpp
    shard_actor_test.cpp
    shard_fixture.cpp
  DEPS troupe::actors_sim troupe::storage_shards)

troupe_test(RING integration
  SOURCES asio_log_pacing_test.cpp
  DEPS troupe::actors_sim troupe::storage_shards)
