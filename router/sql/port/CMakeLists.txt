troupe_library(NAME router_sql_port
  SOURCES
    branch_io.cpp
    checker_io.cpp
    client_io.cpp
    clients_io.cpp
    connection_io.cpp
    dispatcher_ids_io.cpp
    dispatcher_io.cpp
    dispatcher_orders_io.cpp
    dispatcher_prepared_io.cpp
    dispatcher_routes_io.cpp
    dispatcher_slots_io.cpp
    dispatcher_transactions_io.cpp
    dispatcher_workers_io.cpp
    errors.cpp
    executor_choice_io.cpp
    executor_connections_io.cpp
    executor_io.cpp
    password_checks_io.cpp
    groups_io.cpp
    ids.cpp
    places.cpp
    port_io.cpp
    server_tls_io.cpp
    servers_io.cpp
    statements.cpp
    sums.cpp
    transaction.cpp
  COLD dispatcher_jobs_io.cpp sql_part.cpp
  DEPS troupe::registry troupe::router_http troupe::router_sql_plan troupe::router_sql_relay)
