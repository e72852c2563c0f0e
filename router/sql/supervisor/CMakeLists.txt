troupe_library(NAME router_sql_supervisor LEVEL 1
  SOURCES
    choice.cpp
    holders.cpp
    next_orders.cpp
    orders.cpp
    posix_server_work.cpp
    record.cpp
    relay_log.cpp
    requests.cpp
    statements.cpp
    supervisor.cpp
  COLD
    agent_actor.cpp
    config.cpp
    control_io.cpp
    group_actor.cpp
    group_part.cpp
    group_questions.cpp
    groups.proto
    groups_actor.cpp
    options_file.cpp
    posix_server.cpp
    record_wire.cpp
    server_questions.cpp
    sql_commands.cpp
  DEPS troupe::router_data troupe::router_sql_port)
