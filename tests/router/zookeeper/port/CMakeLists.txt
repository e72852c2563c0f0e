troupe_test(RING unit SOURCES server_test.cpp DEPS troupe::router_zookeeper_port)
troupe_test(RING simulation LONG 15 FULL TROUPE_ZOOKEEPER_SEEDS=3000 SOURCES failover_sim.cpp DEPS troupe::router_zookeeper_port)

troupe_fuzzer(zookeeper_fuzz.cpp
  router/zookeeper/protocol/jute.cpp router/zookeeper/protocol/path.cpp
  router/zookeeper/protocol/requests.cpp router/zookeeper/tree/rows.cpp
  router/zookeeper/tree/writes.cpp router/zookeeper/tree/znodes.cpp
  router/zookeeper/port/server.cpp router/zookeeper/port/reads.cpp
  DEPS troupe::router_zookeeper_port)
