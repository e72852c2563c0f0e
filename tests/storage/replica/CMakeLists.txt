troupe_test(RING unit
  SOURCES
    beat_bundles_test.cpp
    direct_reads_test.cpp
    election_backoff_test.cpp
    election_test.cpp
    formats_test.cpp
    freshness_test.cpp
    full_disk_test.cpp
    group_commit_test.cpp
    handover_test.cpp
    log_tail_test.cpp
    lost_writes_test.cpp
    master_test.cpp
    membership_test.cpp
    moves_test.cpp
    pending_requests_test.cpp
    reads_test.cpp
    reluctance_test.cpp
    replica_wire_test.cpp
    reply_rows_test.cpp
    request_order_test.cpp
    rests_test.cpp
    slot_locks_test.cpp
    resync_test.cpp
    row_index_test.cpp
    row_loads_test.cpp
    row_table_test.cpp
    scans_test.cpp
    shipment_bytes_test.cpp
    shipping_test.cpp
    slave_reads_test.cpp
    slave_test.cpp
    spare_slaves_test.cpp
    start_test.cpp
    writes_test.cpp
  DEPS troupe::storage_log troupe::storage_replica)

troupe_fuzzer(record_fuzz.cpp
  storage/model/record.cpp storage/model/record_bytes.cpp storage/model/shard_config.cpp
  storage/model/record_view.cpp
  storage/replica/shipment_bytes.cpp)
