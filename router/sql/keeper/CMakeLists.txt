troupe_library(NAME router_sql_keeper
  COLD
    action.cpp
    fit.cpp
    grants.cpp
    keeper.proto
    keeper_actor.cpp
    keeper_part.cpp
    link_io.cpp
    nodes_wire.cpp
    tasks.cpp
    world.cpp
  DEPS troupe::router_data troupe::router_sql_port Boost::context)
