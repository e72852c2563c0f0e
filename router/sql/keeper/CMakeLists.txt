troupe_library(NAME router_sql_keeper
  COLD
    action.cpp
    adoption.cpp
    channel.cpp
    check.cpp
    copies.cpp
    define.cpp
    definitions.cpp
    fit.cpp
    grants.cpp
    ids.cpp
    job_wire.cpp
    jobs.cpp
    keeper.proto
    keeper_actor.cpp
    keeper_commands.cpp
    keeper_part.cpp
    layout.cpp
    link_io.cpp
    marks.cpp
    nodes_wire.cpp
    requests.cpp
    rules.cpp
    tasks.cpp
    work.cpp
    world.cpp
  DEPS troupe::router_data troupe::router_sql_port troupe::actors_os)
