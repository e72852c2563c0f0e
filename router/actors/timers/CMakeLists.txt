troupe_library(NAME router_actors_timers
  SOURCES
    shard_timers.cpp
    timer.proto
    timer_plan_wire.cpp
    timer_queue.cpp
    timer_rows.cpp
    timer_watch.cpp
  DEPS troupe::router_actors_outbox)
