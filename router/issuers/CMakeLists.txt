troupe_library(NAME router_issuers
  COLD
    admin.proto
    fetch.cpp
    fetch_plan.cpp
    fetcher_io.cpp
    issuers_part.cpp
    stored_keys.cpp
  DEPS troupe::actors_fetch troupe::actors_parts troupe::cluster_keys)
