troupe_test(RING unit
  SOURCES
    codecs_test.cpp
    config_alias_test.cpp
    load_config_test.cpp
    node_config_test.cpp
    tree_view_test.cpp
  DEPS troupe::apps_local)

troupe_test(RING actor
  SOURCES node_actor_test.cpp
  DEPS troupe::actors_sim troupe::apps_node)

troupe_test(RING integration
  SOURCES
    data_directory_test.cpp
    masterships_test.cpp
    service_manager_test.cpp
  DEPS troupe::apps_node)
