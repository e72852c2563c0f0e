troupe_library(NAME apps_report
  COLD
    info.cpp
    privacy.cpp
    report_command.cpp
  DEPS troupe::apps_base troupe::monitor_inventory troupe::actors_os nlohmann_json::nlohmann_json)
