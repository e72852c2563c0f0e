troupe_library(NAME router_front_room
  SOURCES
    machine.cpp
    gate_io.cpp
    line.cpp
    response.cpp
    ticket.cpp
  COLD
    admin.proto
    line.proto
    line_wire.cpp
    room_part.cpp
  DEPS troupe::router_front_proxy troupe::storage_repository)
