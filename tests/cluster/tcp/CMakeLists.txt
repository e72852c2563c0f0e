troupe_test(RING integration
  SOURCES asio_transport_test.cpp
  DEPS troupe::cluster_tcp)
