troupe_library(NAME router_front_room
  SOURCES
    desk.cpp
    desks_io.cpp
    line.cpp
    response.cpp
    session.cpp
    ticket.cpp
  COLD
    admin.proto
    keeper_actor.cpp
    line.proto
    line_wire.cpp
    room_part.cpp
  DEPS troupe::router_front_proxy troupe::storage_repository)
