troupe_test(RING unit
  SOURCES
    claims_test.cpp
    gossip_queue_test.cpp
    local_health_test.cpp
    member_choice_test.cpp
    member_table_test.cpp
    membership_config_test.cpp
    membership_test.cpp
    membership_wire_test.cpp
    probe_ring_test.cpp
    probe_test.cpp
    reclaim_test.cpp
    suspicion_test.cpp
  DEPS troupe::cluster_membership)

troupe_test(RING actor
  SOURCES
    membership_actor_test.cpp
    seed_store_actor_test.cpp
  DEPS troupe::actors_sim troupe::cluster_membership)
