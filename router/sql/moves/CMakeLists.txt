troupe_library(NAME router_sql_moves LEVEL 1
  SOURCES
    binlog.cpp
    tables.cpp
  COLD
    fence.cpp
    move_wire.cpp
    mover.cpp
    moves.proto
    moves_part.cpp
    objects.cpp
    obstacles.cpp
    requests.cpp
    transfer.cpp
  DEPS troupe::router_sql_keeper ZLIB::ZLIB)
