troupe_test(RING unit
  SOURCES
    binlog_test.cpp
    move_model.cpp
    mover_test.cpp
    texts_test.cpp
  DEPS troupe::router_sql_moves ZLIB::ZLIB)

troupe_fuzzer(sql_fuzz.cpp router/sql/moves/binlog.cpp router/sql/protocol/login.cpp
  DEPS troupe::router_sql_moves troupe::router_sql_advice)
