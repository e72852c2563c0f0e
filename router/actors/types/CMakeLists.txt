troupe_library(NAME router_actors_types
  COLD
    admin.proto
    record.proto
    record_wire.cpp
    stored_json_wire.cpp
    type_changes_wire.cpp
    type_check.cpp
    types_part.cpp
  DEPS troupe::router_calls)
