troupe_library(NAME storage_catalog
  SOURCES
    catalog.cpp
    catalog_feed_actor.cpp
    catalog_wire.cpp
    evaluator.cpp
    feed.cpp
    first_placement.cpp
    genesis.cpp
    placement.cpp
    placement_facts.cpp
    placement_plan.cpp
    placement_texts.cpp
    placement_wire.cpp
    placer.cpp
    placer_actor.cpp
    placer_config.cpp
    rows.cpp
    slot_plan.cpp
  COLD catalog.proto
  DEPS troupe::registry troupe::storage_log troupe::storage_replica)
