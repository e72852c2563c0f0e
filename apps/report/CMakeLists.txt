troupe_library(NAME apps_report
  COLD
    cluster_info.cpp
    machine_info.cpp
    privacy.cpp
    report_command.cpp
  DEPS troupe::apps_base troupe::monitor_inventory troupe::actors_os nlohmann_json::nlohmann_json)
