troupe_test(RING integration
  SOURCES web_client_test.cpp
  DEPS troupe::actors_fetch Threads::Threads)
