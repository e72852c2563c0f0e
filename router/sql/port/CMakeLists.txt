troupe_library(NAME router_sql_port
  SOURCES
    branch_io.cpp
    branch_set_io.cpp
    checker_io.cpp
    client_io.cpp
    client_servers_io.cpp
    clients_io.cpp
    command_guard_io.cpp
    connection_io.cpp
    coordinator_io.cpp
    dispatcher_io.cpp
    errors.cpp
    executor_io.cpp
    groups_io.cpp
    id_assigner_io.cpp
    ids.cpp
    password_checks_io.cpp
    piece_runner_io.cpp
    places.cpp
    port_io.cpp
    prepared_runner_io.cpp
    router_io.cpp
    server_tls_io.cpp
    servers_io.cpp
    session_claims.cpp
    statements.cpp
    sums.cpp
    transaction.cpp
  COLD ddl_runner_io.cpp sql_part.cpp
  DEPS troupe::registry troupe::router_http troupe::router_sql_plan troupe::router_sql_relay)
