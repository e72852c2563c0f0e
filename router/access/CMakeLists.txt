troupe_library(NAME router_access
  COLD
    admin.proto
    keys_actor.cpp
    keys_part.cpp
  DEPS troupe::router_documents troupe::router_issuers)
