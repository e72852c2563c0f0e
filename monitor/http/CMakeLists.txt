troupe_library(NAME monitor_http LEVEL 1
  SOURCES
    api_actor.cpp
    api_io.cpp
    api_request.cpp
    api_wire.cpp
    changed_value.cpp
    client_fields.cpp
    event_streams_io.cpp
    health_io.cpp
    port_io.cpp
    port_path_io.cpp
    watch_registry.cpp
  COLD
    console_io.cpp
    login_io.cpp
    monitor_part.cpp
    port_config.cpp
  DEPS troupe::router_calls troupe::router_sessions troupe::router_grpc_port
    troupe::router_grpc_providers
    troupe::monitor_stats troupe::monitor_health)

# The console's pages are compiled into the program. A build needs no npm, because they are
# committed as the browser gets them.
set(console_files index.html console.js console.css)
set(console_header "${TROUPE_GENERATED_DIR}/monitor/console/files.hpp")
list(TRANSFORM console_files PREPEND ../console/dist/ OUTPUT_VARIABLE console_paths)
add_custom_command(
  OUTPUT "${console_header}"
  COMMAND "${CMAKE_COMMAND}" -D "FOLDER=${PROJECT_SOURCE_DIR}/monitor/console/dist"
    -D "FILES=${console_files}" -D "OUTPUT=${console_header}"
    -P "${PROJECT_SOURCE_DIR}/monitor/console/embed.cmake"
  DEPENDS ${console_paths} ../console/embed.cmake
  COMMENT "Embedding the console"
  VERBATIM)
troupe_generated(${TROUPE_LIBRARY} "${console_header}")
