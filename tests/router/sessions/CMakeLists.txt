troupe_test(RING unit
  SOURCES web_session_test.cpp
  DEPS troupe::router_sessions)
