troupe_library(NAME cluster_link
  SOURCES
    association.cpp
    first_version.cpp
    copies.cpp
    fixed_payload.cpp
    frame.cpp
    framing.cpp
    greeter.cpp
    handshake.cpp
    link.cpp
    link_actor.cpp
    link_carrier_actor.cpp
    link_config.cpp
    link_replies_actor.cpp
    link_wire.cpp
    links_actor.cpp
    links_ending_actor.cpp
    reachability.cpp
    refusal_log.cpp
  COLD links_part.cpp
  DEPS troupe::actors_parts troupe::cluster_keys)
