troupe_library(NAME apps_local
  COLD
    cluster_directory.cpp
    down.cpp
    error_rate.cpp
    layout.cpp
    local_commands.cpp
    log_excerpt.cpp
    options.cpp
    ports.cpp
    program_copies.cpp
    readiness.cpp
    redis_url.cpp
    rolling.cpp
    runners.cpp
    start_node.cpp
    up.cpp
    wait_ready.cpp
  DEPS troupe::apps_node)
