troupe_test(RING unit
  SOURCES
    dedup_test.cpp
    disk_room_test.cpp
    epoch_history_test.cpp
    evaluator_test.cpp
    key_slot_test.cpp
    patch_test.cpp
    record_bytes_test.cpp
    record_view_test.cpp
    row_scan_test.cpp
    slot_ownership_test.cpp
    storage_wire_test.cpp
    store_rows_test.cpp
  DEPS troupe::storage_store)
