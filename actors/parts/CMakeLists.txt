troupe_library(NAME actors_parts LEVEL 1
  SOURCES
    admin_actor.cpp
    codecs_wire.cpp
    json_wire.cpp
    part.cpp
    rpc_wire.cpp
    readable.cpp
    text_table.cpp
    alerts.cpp
  COLD
    command.cpp
    document.cpp
    parts.proto
    shell_wire.cpp
  DEPS troupe::actors_engine troupe::actors_remote nlohmann_json::nlohmann_json)
