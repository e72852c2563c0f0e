troupe_library(NAME storage_space
  COLD
    posix_ballast.cpp
    rocksdb_waiting_files.cpp
    space_part.cpp
  DEPS troupe::actors_limits troupe::storage_shards)
