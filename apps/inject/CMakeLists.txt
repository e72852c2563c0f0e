troupe_library(NAME apps_inject LEVEL 1
  SOURCES
    fault_table.cpp
    injected_disk.cpp
    injected_transport.cpp
    injector_actor.cpp
  COLD
    admin.proto
    fault_kind.cpp
    fault_wire.cpp
    inject_commands.cpp
    inject_request.cpp
    inject_part.cpp
    injected_fault.cpp
    pause_process.cpp
  DEPS troupe::monitor_journal troupe::apps_base)
