troupe_test(RING unit
  SOURCES
    catalog_wire_test.cpp
    evaluator_test.cpp
    feed_test.cpp
    first_placement_test.cpp
    genesis_test.cpp
    placement_info_test.cpp
    placement_plan_test.cpp
    placement_wire_test.cpp
    placer_test.cpp
    slot_plan_test.cpp
  DEPS troupe::storage_catalog)

troupe_test(RING actor
  SOURCES
    catalog_feed_actor_test.cpp
    placer_actor_test.cpp
  DEPS troupe::actors_sim troupe::storage_catalog)
