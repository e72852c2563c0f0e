troupe_library(NAME cluster_founding
  COLD
    founding.cpp
    founding_actor.cpp
    founding_part.cpp
    founding_wire.cpp
    identity_store.cpp
  DEPS troupe::cluster_link)
