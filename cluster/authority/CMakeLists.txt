troupe_library(NAME cluster_authority
  COLD
    authority.cpp
    own_certificate_io.cpp
  DEPS troupe::actors_net troupe::cluster_keys)
