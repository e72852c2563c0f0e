troupe_test(RING unit
  SOURCES
    sale_book_test.cpp
    sale_floor_test.cpp
  DEPS troupe::mall)
