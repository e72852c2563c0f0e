troupe_library(NAME router_actors_entities
  SOURCES
    activation.cpp
    call_kind.cpp
    config.cpp
    entity_call.cpp
    active_entity.cpp
    entity_host_wire.cpp
    entity_options_wire.cpp
    entity_reply_wire.cpp
    entity_rows.cpp
    entity_store.cpp
    entity_watches.cpp
    receipt_sweep.cpp
    recent_replies.cpp
    result_waits.cpp
    flow_expiry_wire.cpp
  COLD
    entities_part.cpp
  DEPS troupe::router_actors_timers tsl::robin_map)
