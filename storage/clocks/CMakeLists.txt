troupe_library(NAME storage_clocks
  SOURCES guarded_clock.cpp
  COLD
    clocks.proto
    clocks_part.cpp
    comparison.cpp
    comparison_actor.cpp
  DEPS troupe::storage_shards)
