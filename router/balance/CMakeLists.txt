troupe_library(NAME router_balance
  SOURCES
    app_balancer.cpp
    balance_config.cpp
    balancer.cpp
    consistent_hash.cpp
    health_config.cpp
    least_active.cpp
    p2c.cpp
    random.cpp
    rendezvous.cpp
    retry_budget.cpp
    round_robin.cpp
    shortest_response.cpp
    target_group.cpp
    target_load.cpp
    target_set.cpp
    weighted_least_conn.cpp
  DEPS troupe::actors_base)
