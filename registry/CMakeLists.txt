troupe_library(NAME registry
  SOURCES
    entries.cpp
    key.cpp
    owner_table.cpp
    owner_watch.cpp
    provider_controls.cpp
    registry.proto
    registry_actor.cpp
    registry_config.cpp
    registry_core.cpp
    registry_invariants.cpp
    registry_wire.cpp
    subscriptions.cpp
    sync.cpp
    table.cpp
    view.cpp
  COLD
    admin.proto
    registry_part.cpp
  DEPS troupe::cluster_membership)
