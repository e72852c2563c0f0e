troupe_library(NAME router_sql_protocol
  SOURCES
    account.cpp
    answer.cpp
    config.cpp
    failures.cpp
    group.cpp
    gtid.cpp
    login.cpp
    packet.cpp
    password.cpp
    pool.cpp
    prepared.cpp
    roles.cpp
    roles_wire.cpp
    session.cpp
    statement.cpp
    table.cpp
    upload.cpp
    words.cpp
  COLD
    admin.proto
    record.proto
  DEPS troupe::actors_base OpenSSL::SSL ZLIB::ZLIB)
