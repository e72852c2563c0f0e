troupe_library(NAME apps_lab_chaos
  COLD
    app_load.cpp
    client_pool.cpp
    fault_requests.cpp
    nemesis.cpp
    node_client.cpp
    node_processes.cpp
    run_chaos.cpp
    run_folder.cpp
    run_record.cpp
    report.cpp
    watcher.cpp
  DEPS troupe::apps_local troupe::apps_lab_check)

# The page of chaos reports is compiled into the program.
set(report_page "${TROUPE_GENERATED_DIR}/apps/lab/chaos/page.hpp")
add_custom_command(
  OUTPUT "${report_page}"
  COMMAND "${CMAKE_COMMAND}" -D "INPUT=${CMAKE_CURRENT_SOURCE_DIR}/page.html"
    -D "OUTPUT=${report_page}" -D NAME=page -P "${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake"
  DEPENDS page.html "${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake"
  COMMENT "Embedding page.html"
  VERBATIM)
troupe_generated(${TROUPE_LIBRARY} "${report_page}")
