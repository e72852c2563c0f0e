troupe_library(NAME router_types
  COLD
    admin.proto
    declared_types_wire.cpp
    record.proto
    record_wire.cpp
    stored_json_wire.cpp
    type_changes_wire.cpp
    type_check.cpp
    type_keys.cpp
    types_config.cpp
    types_part.cpp
  DEPS troupe::router_calls)
