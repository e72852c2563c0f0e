troupe_library(NAME storage_model
  SOURCES
    requests.cpp
    block.cpp
    data.proto
    dedup.cpp
    disk_room.cpp
    epoch_history.cpp
    evaluator.cpp
    key_slot.cpp
    patch.cpp
    receipt_keys.cpp
    record.cpp
    record_bytes.cpp
    record_view.cpp
    record_wire.cpp
    row_census.cpp
    row_fetch.cpp
    row_scan.cpp
    shard_config.cpp
    slot_ownership.cpp
    slot_request.cpp
    storage.proto
    storage_wire.cpp
    store_rows.cpp
    work_times.cpp
  DEPS troupe::actors_parts)
