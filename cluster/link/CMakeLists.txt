troupe_library(NAME cluster_link
  SOURCES
    frame.cpp
    framing.cpp
    greeter.cpp
    handshake.cpp
    link.cpp
    link_actor.cpp
    link_carrier_actor.cpp
    link_config.cpp
    link_wire.cpp
    links_actor.cpp
    refusal_log.cpp
  COLD links_part.cpp
  DEPS troupe::actors_parts troupe::cluster_keys)
