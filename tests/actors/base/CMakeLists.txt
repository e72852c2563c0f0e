troupe_test(RING unit
  SOURCES
    address_test.cpp
    assert_test.cpp
    backoff_test.cpp
    bytes_test.cpp
    config_key_test.cpp
    config_test.cpp
    encoding_test.cpp
    error_test.cpp
    ids_test.cpp
    line_limit_test.cpp
    log_test.cpp
    lru_map_test.cpp
    metrics_test.cpp
    random_test.cpp
    saved_text_test.cpp
    sip_hash_test.cpp
    text_gate_test.cpp
    text_test.cpp
  DEPS troupe::actors_base)

troupe_test(RING integration
  SOURCES log_file_test.cpp
  DEPS troupe::actors_base)
