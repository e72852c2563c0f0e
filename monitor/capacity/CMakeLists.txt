troupe_library(NAME monitor_capacity
  COLD
    capacity.proto
    capacity_actor.cpp
    capacity_part.cpp
    probe.cpp
  DEPS troupe::router_calls troupe::monitor_journal)
