troupe_test(RING unit
  SOURCES
    association_test.cpp
    ending_test.cpp
    first_version_test.cpp
    framing_test.cpp
    greeter_test.cpp
    handshake_test.cpp
    link_config_test.cpp
    link_test.cpp
    link_wire_test.cpp
    reachability_test.cpp
    refusal_log_test.cpp
    renewal_test.cpp
    send_room_test.cpp
  DEPS troupe::cluster_link)

troupe_test(RING actor
  SOURCES
    links_actor_test.cpp
    links_pins_actor_test.cpp
  DEPS troupe::actors_sim troupe::cluster_membership)
