troupe_test(RING unit
  SOURCES
    command_encodings_test.cpp
    command_rights_test.cpp
    command_table_test.cpp
    copy_commands_test.cpp
    counted_tree_test.cpp
    data_command_test.cpp
    database_commands_test.cpp
    hash_commands_test.cpp
    hyperloglog_commands_test.cpp
    list_commands_test.cpp
    object_commands_test.cpp
    script_commands_test.cpp
    set_commands_test.cpp
    small_hash_test.cpp
    sorted_set_commands_test.cpp
    sorted_set_replies_test.cpp
    stream_commands_test.cpp
    stream_replies_test.cpp
    string_commands_test.cpp
    string_evaluator_test.cpp
    transaction_commands_test.cpp
  DEPS troupe::router_redis_commands)

troupe_fuzzer(redis_fuzz.cpp router/redis/protocol/parser.cpp
  DEPS troupe::router_redis_commands)
