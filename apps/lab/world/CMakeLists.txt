troupe_library(NAME apps_lab_world LEVEL 1
  SOURCES
    agreement_check.cpp
    backup_probe.cpp
    call_probe.cpp
    quiet_periods.cpp
    data_connection.cpp
    expiry_probe.cpp
    life.cpp
    machine.cpp
    node_cluster.cpp
    node_world.cpp
    ordered_maps.cpp
    queue_probe.cpp
    reference_probe.cpp
    replica_watch.cpp
    ask.cpp
    session_probe.cpp
    sight_probe.cpp
    view_probe.cpp
    virtual_engine.cpp
    world_clients.cpp
    world_nemesis.cpp
    world_options.cpp
    world_stage.cpp
  DEPS troupe::apps_backup troupe::apps_node troupe::apps_lab_check)
