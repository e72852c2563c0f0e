troupe_library(NAME entry
  COLD
    command_line.cpp
    entry.cpp
  DEPS troupe::apps_redis troupe::apps_lab_run CLI11::CLI11)
