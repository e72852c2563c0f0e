troupe_library(NAME router_balance
  SOURCES
    app_balancer.cpp
    config.cpp
    balancer.cpp
    algorithms.cpp
    retry_budget.cpp
    target_group.cpp
    target_load.cpp
    target_set.cpp
  DEPS troupe::actors_base)
