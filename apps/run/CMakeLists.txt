troupe_library(NAME apps_run
  COLD
    child_program.cpp
    command.cpp
    health_probe.cpp
    local_address.cpp
    server_run.cpp
    silence_watch.cpp
  DEPS troupe::apps_node)
