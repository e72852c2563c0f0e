troupe_library(NAME actors_sim LEVEL 1
  SOURCES
    clock.cpp
    disk.cpp
    network.cpp
    transport.cpp
  DEPS troupe::actors_engine troupe::actors_remote)
