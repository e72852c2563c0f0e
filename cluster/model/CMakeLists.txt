troupe_library(NAME cluster_model
  SOURCES
    cluster.proto
    member.cpp
    member_meta.cpp
  DEPS troupe::actors_base)
