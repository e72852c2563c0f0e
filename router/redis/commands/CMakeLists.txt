troupe_library(NAME router_redis_commands
  SOURCES
    command_rights.cpp
    command_table.cpp
    copy_commands.cpp
    data_command.cpp
    dump.cpp
    expiry.cpp
    float_text.cpp
    hash_commands.cpp
    hash_scan_commands.cpp
    key_commands.cpp
    live_rows.cpp
    pattern.cpp
    port_command_rows.cpp
    small_hash.cpp
    stored_hash.cpp
    string_commands.cpp
    string_evaluator.cpp
  DEPS troupe::storage_model troupe::router_redis_protocol)
