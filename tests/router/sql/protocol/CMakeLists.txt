troupe_test(RING unit
  SOURCES
    answer_test.cpp
    compression_test.cpp
    group_test.cpp
    gtid_test.cpp
    guard_test.cpp
    known_tables_test.cpp
    login_test.cpp
    mysql_login_test.cpp
    mysql_session_test.cpp
    newest_test.cpp
    recorded_mysql.cpp
    result_test.cpp
    rewrite_test.cpp
    roles_test.cpp
    session_test.cpp
    statement_test.cpp
    lexer_test.cpp
  DEPS troupe::router_sql_protocol)
