troupe_test(RING unit SOURCES bridge_test.cpp DEPS troupe::router_dubbo_registry)

troupe_fuzzer(dubbo_fuzz.cpp
  router/dubbo/import/conditions.cpp router/dubbo/import/tags.cpp
  router/dubbo/import/yaml_tree.cpp
  router/dubbo/registry/registrations.cpp
  DEPS troupe::router_dubbo_registry)
