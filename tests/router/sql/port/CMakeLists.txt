troupe_test(RING unit
  SOURCES
    commit_test.cpp
    ids_test.cpp
    places_test.cpp
    session_claims_test.cpp
    statements_test.cpp
    sums_test.cpp
    transaction_test.cpp
  DEPS troupe::router_sql_port)
