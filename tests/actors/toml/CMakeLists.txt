troupe_test(RING unit
  SOURCES reader_test.cpp
  DEPS troupe::actors_toml)
