troupe_test(RING unit
  SOURCES
    seed_folder_test.cpp
    token_book_test.cpp
  DEPS troupe::router_join)
