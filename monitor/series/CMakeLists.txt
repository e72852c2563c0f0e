troupe_library(NAME monitor_series LEVEL 1
  SOURCES
    figures.cpp
    names.cpp
    posix_process_usage.cpp
    query.cpp
    recorder.cpp
    rows.cpp
    series_actor.cpp
    series_config.cpp
    series_reader_actor.cpp
    series_wire.cpp
    table.cpp
    writer.cpp
  COLD
    admin.proto
    series.proto
    series_commands.cpp
    series_part.cpp
    usage_part.cpp
  DEPS troupe::router_data)
