troupe_test(RING unit
  SOURCES
    acme_test.cpp
    store_test.cpp
    upkeep_test.cpp
  DEPS troupe::monitor_health troupe::router_front_certificates
    nlohmann_json::nlohmann_json OpenSSL::Crypto)
