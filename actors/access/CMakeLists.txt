troupe_library(NAME actors_access
  SOURCES rights.cpp
  DEPS troupe::actors_base)
