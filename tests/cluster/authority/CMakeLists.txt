troupe_test(RING unit
  SOURCES
    authority_test.cpp
    own_certificate_test.cpp
  DEPS troupe::cluster_authority)
