troupe_library(NAME router_dubbo_import
  COLD conditions.cpp configs.cpp draft.cpp sanitize.cpp tags.cpp
    translate.cpp yaml_tree.cpp
  DEPS troupe::router_rules Yaml::yaml)
