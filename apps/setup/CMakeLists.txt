troupe_library(NAME apps_setup
  COLD
    config_plan.cpp
    init.cpp
    join.cpp
    machine.cpp
    own_address.cpp
    own_node.cpp
    places.cpp
    setup_files.cpp
    setup_options.cpp
    start.cpp
    token_input.cpp
  DEPS troupe::apps_local troupe::cluster_authority troupe::router_join)
