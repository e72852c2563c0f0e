troupe_library(NAME router_listing
  LEVEL 1
  SOURCES
    app_listings.cpp
    keys_method_wire.cpp
    listing.proto
  COLD
    listing_part.cpp
    stored_values_wire.cpp
    stored_view_wire.cpp
  DEPS troupe::router_entities troupe::router_types)
