troupe_library(NAME apps_lab_cores LEVEL 1
  SOURCES
    append_evaluator.cpp
    cores.cpp
    replication_clients.cpp
    replication_host.cpp
    replication_members.cpp
    replication_nemesis.cpp
    replication_network.cpp
    replication_options.cpp
    slave_readers.cpp
    slot_movers.cpp
  DEPS troupe::apps_lab_check)
