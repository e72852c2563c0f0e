troupe_test(RING unit FULL TROUPE_LIMITS_SEEDS=50
  SOURCES
    error_bound_test.cpp
    gate_test.cpp
    limit_file_test.cpp
    limiter_test.cpp
    tokens_wire_test.cpp
  DEPS troupe::router_front_limits)
