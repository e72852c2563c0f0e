troupe_test(RING unit
  SOURCES line_diff_test.cpp
  DEPS troupe::router_documents)
