troupe_library(NAME router_redis_commands
  SOURCES
    bitfield_commands.cpp
    bitmap_commands.cpp
    command_rights.cpp
    command_table.cpp
    copy_commands.cpp
    data_command.cpp
    dump.cpp
    execute.cpp
    expiry.cpp
    float_text.cpp
    hash_commands.cpp
    hash_scan_commands.cpp
    hyperloglog_commands.cpp
    key_commands.cpp
    lcs_commands.cpp
    object_commands.cpp
    port_command_rows.cpp
    string_bytes.cpp
    string_commands.cpp
    string_evaluator.cpp
    unsupported_commands.cpp
  DEPS troupe::router_redis_values)
