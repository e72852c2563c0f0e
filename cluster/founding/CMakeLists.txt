troupe_library(NAME cluster_founding LEVEL 1
  SOURCES
    founding.cpp
    founding_actor.cpp
    founding_wire.cpp
    identity_store.cpp
  COLD founding_part.cpp
  DEPS troupe::cluster_link)
