troupe_library(NAME apps_front
  COLD
    commands.cpp
    compare.cpp
    comparison.cpp
    import.cpp
  DEPS troupe::apps_base troupe::actors_fetch troupe::router_front_import CURL::libcurl)
