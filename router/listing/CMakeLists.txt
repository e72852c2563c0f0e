troupe_library(NAME router_listing
  LEVEL 1
  SOURCES
    app_listings.cpp
    keys_method_wire.cpp
    listing.proto
  DEPS troupe::router_entities)
