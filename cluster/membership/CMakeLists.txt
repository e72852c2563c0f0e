troupe_library(NAME cluster_membership
  SOURCES
    gossip_queue.cpp
    member_choice.cpp
    member_table.cpp
    membership.cpp
    membership_actor.cpp
    membership_config.cpp
    membership_invariants.cpp
    membership_wire.cpp
    probe_ring.cpp
    suspicion.cpp
  COLD
    admin.proto
    membership_part.cpp
    seed_store_actor.cpp
  DEPS troupe::cluster_founding)
