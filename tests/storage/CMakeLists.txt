troupe_test(NAME storage_unit RING unit
  SOURCES
    beat_bundles_test.cpp
    data_wire_test.cpp
    dedup_test.cpp
    epoch_history_test.cpp
    evaluator_test.cpp
    freshness_test.cpp
    log_index_test.cpp
    log_tail_test.cpp
    lost_records_test.cpp
    membership_test.cpp
    memory_store_test.cpp
    node_log_damage_test.cpp
    node_log_test.cpp
    open_replica_test.cpp
    record_bytes_test.cpp
    replica_election_test.cpp
    replica_files_test.cpp
    replica_formats_test.cpp
    replica_master_test.cpp
    replica_reads_test.cpp
    replica_reconciler_test.cpp
    replica_shipping_test.cpp
    replica_slave_test.cpp
    replica_start_test.cpp
    replica_wire_test.cpp
    replica_writes_test.cpp
    resync_test.cpp
    row_loads_test.cpp
    row_table_test.cpp
    slave_reads_test.cpp
    shipment_bytes_test.cpp
    storage_config_test.cpp
    storage_wire_test.cpp
    store_config_test.cpp
    store_directory_test.cpp
    store_rows_test.cpp
    store_wire_test.cpp
    waiting_answers_test.cpp
    catalog/catalog_evaluator_test.cpp
    catalog/catalog_feed_test.cpp
    catalog/catalog_wire_test.cpp
    catalog/genesis_test.cpp
    catalog/first_placement_test.cpp
    catalog/placement_facts_test.cpp
    catalog/placement_plan_test.cpp
    catalog/placement_wire_test.cpp
    catalog/placer_test.cpp
    shard_rows_test.cpp
    checkpoint/copy_transfer_test.cpp
    checkpoint/copy_wire_test.cpp
    checkpoint/incoming_copy_test.cpp
    slots/replica_moves_test.cpp
    slots/slot_book_test.cpp
    slots/slot_mover_test.cpp
    slots/slot_plan_test.cpp
  DEPS troupe::storage troupe::sim)

troupe_test(NAME storage_actor RING actor
  SOURCES
    applier_actor_test.cpp
    beat_bundler_actor_test.cpp
    catalog/catalog_feed_actor_test.cpp
    catalog/placer_actor_test.cpp
    checkpoint/copy_actors_test.cpp
    log_writer_actor_test.cpp
    replica_actor_test.cpp
    scrubber_actor_test.cpp
    shard_actor_test.cpp
    shard_fixture.cpp
  DEPS troupe::storage troupe::sim)

troupe_test(NAME storage_integration RING integration
  SOURCES
    disk_contract_test.cpp
    faulty_file_system.cpp
    rocksdb_faults_test.cpp
    rocksdb_store_test.cpp
  DEPS troupe::storage troupe::sim)

troupe_fuzzer(record_fuzz.cpp
  storage/record.cpp storage/record_bytes.cpp storage/shard_config.cpp
  storage/shipment_bytes.cpp)
