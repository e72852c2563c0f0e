troupe_test(RING unit
  SOURCES
    member_meta_test.cpp
    member_test.cpp
  DEPS troupe::cluster_membership)
