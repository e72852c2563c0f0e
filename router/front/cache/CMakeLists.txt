troupe_library(NAME router_front_cache
  SOURCES
    exchange_io.cpp
    fetch_io.cpp
    flights.cpp
    page.cpp
    policy.cpp
    shared_cache_io.cpp
    store.cpp
  COLD
    admin.proto
    cache_part.cpp
    purge_tracker.cpp
    purges.proto
    purges_wire.cpp
  DEPS troupe::router_front_proxy)
