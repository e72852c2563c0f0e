troupe_library(NAME router_sql_supervisor LEVEL 1
  SOURCES
    agent_actor.cpp
    choice.cpp
    config.cpp
    control_io.cpp
    group_actor.cpp
    groups_actor.cpp
    holders.cpp
    next_orders.cpp
    orders.cpp
    posix_server.cpp
    posix_server_work.cpp
    record.cpp
    record_wire.cpp
    relay_log.cpp
    requests.cpp
    statements.cpp
    supervisor.cpp
  COLD
    group_part.cpp
    group_questions.cpp
    groups.proto
    options_file.cpp
    server_questions.cpp
    sql_commands.cpp
  DEPS troupe::router_data troupe::router_sql_port)
