troupe_library(NAME router_entities
  SOURCES
    activation.cpp
    courier_actor.cpp
    entity_config.cpp
    entity_rows.cpp
    entity_set.cpp
    outbox.proto
    outbox_config.cpp
    outbox_queue.cpp
    outgoing_message_wire.cpp
    subscription.cpp
    timer.proto
    timer_queue.cpp
    timer_wire.cpp
  COLD
    admin.proto
    entities_part.cpp
  DEPS troupe::router_calls)
