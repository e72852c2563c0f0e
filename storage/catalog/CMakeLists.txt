troupe_library(NAME storage_catalog
  SOURCES
    catalog.cpp
    catalog_wire.cpp
    evaluator.cpp
    feed.cpp
    placement.cpp
    placement_info.cpp
    placement_plan.cpp
    placer.cpp
    rows.cpp
    slot_plan.cpp
  COLD
    catalog.proto
    catalog_feed_actor.cpp
    genesis.cpp
    placement_texts.cpp
    placement_wire.cpp
    placer_actor.cpp
    placer_config.cpp
  DEPS troupe::registry troupe::storage_log troupe::storage_replica)
