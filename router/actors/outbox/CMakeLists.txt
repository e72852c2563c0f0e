troupe_library(NAME router_actors_outbox
  SOURCES
    attempt_history.cpp
    dispatcher_actor.cpp
    delivery_actor.cpp
    delivery_turns.cpp
    failed_messages.cpp
    message_marks.cpp
    outbox_audit.cpp
    outbox_config.cpp
    outbox_keys.cpp
    outbox.proto
    outbox_lanes.cpp
    outbox_queue.cpp
    outbox_reading.cpp
    outgoing_message_wire.cpp
    receipts_wire.cpp
    subscription.cpp
    timer_call.proto
    waiting_room.cpp
  COLD
    admin.proto
    failed_messages_actor.cpp
    outbox_part.cpp
    subscribe.cpp
  DEPS troupe::router_calls)
