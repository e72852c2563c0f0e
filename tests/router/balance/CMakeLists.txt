troupe_test(RING unit
  SOURCES
    balancer_test.cpp
    retry_budget_test.cpp
    target_group_test.cpp
  DEPS troupe::router_balance)
