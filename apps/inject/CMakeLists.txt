troupe_library(NAME apps_inject LEVEL 1
  SOURCES
    fault_book.cpp
    fault_client_actor.cpp
    fault_kind.cpp
    fault_wire.cpp
    inject_order.cpp
    injected_disk.cpp
    injected_fault.cpp
    injected_transport.cpp
    injector_actor.cpp
    pause_process.cpp
    stall_gate.cpp
  COLD
    admin.proto
    inject_commands.cpp
    inject_part.cpp
  DEPS troupe::monitor_journal troupe::apps_base)
