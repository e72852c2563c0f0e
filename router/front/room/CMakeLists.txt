troupe_library(NAME router_front_room
  COLD
    room_part.cpp
  DEPS troupe::router_front_proxy)
