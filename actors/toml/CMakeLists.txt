troupe_library(NAME actors_toml
  COLD reader.cpp
  DEPS troupe::actors_base tomlplusplus::tomlplusplus)
