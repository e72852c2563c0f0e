troupe_library(NAME cluster_tcp
  SOURCES
    asio_dial.cpp
    asio_listener.cpp
    asio_residents.cpp
    asio_stream.cpp
    asio_transport.cpp
  DEPS troupe::actors_remote troupe::actors_net troupe::cluster_keys)
