troupe_library(NAME router_data
  SOURCES
    snapshot_cell.cpp
    call.cpp
    calls.cpp
    catalog_request.cpp
    data_client_actor.cpp
    data_router_actor.cpp
    forwards.cpp
    map.cpp
    map_builder.cpp
    replica_choice.cpp
    row_listing.cpp
    sessions.cpp
  COLD
    catalog_access.cpp
    data_part.cpp
    lost_records_actor.cpp
    lost_records_part.cpp
    lost_replay.cpp
    operations.proto
    operations_part.cpp
    order_nodes.cpp
    slot_mover_actor.cpp
    slots.proto
    slots_part.cpp
  DEPS troupe::storage_slots troupe::storage_shards)
