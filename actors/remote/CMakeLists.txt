troupe_library(NAME actors_remote
  SOURCES
    actors.proto
    byte_queue.cpp
    codec.cpp
    delivery.cpp
    error_wire.cpp
    json_wire.cpp
    reference_table.cpp
    remote.cpp
    transport.cpp
  DEPS troupe::actors_access protobuf::libprotobuf)
