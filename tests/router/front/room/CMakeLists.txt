troupe_test(RING unit FULL TROUPE_ROOM_SEEDS=50
  SOURCES
    crowd_test.cpp
    machine_test.cpp
    file_test.cpp
    line_test.cpp
    response_test.cpp
    session_test.cpp
  DEPS troupe::router_front_room)
