troupe_library(NAME router_sql_port
  SOURCES
    checker_io.cpp
    client_io.cpp
    clients_io.cpp
    connection_io.cpp
    directory_io.cpp
    executor_choice_io.cpp
    executor_connections_io.cpp
    executor_io.cpp
    follower_actor.cpp
    port_io.cpp
    server_tls_io.cpp
    servers_io.cpp
    sql_metrics.cpp
  COLD clients_wire.cpp sql_part.cpp
  DEPS troupe::registry troupe::router_http troupe::router_sql_plan troupe::router_sql_relay)
