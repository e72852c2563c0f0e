troupe_library(NAME monitor_journal
  COLD
    catalog_side_rows.cpp
    event.cpp
    journal.proto
    journal_actor.cpp
    journal_config.cpp
    journal_part.cpp
    journal_wire.cpp
    queue.cpp
  DEPS troupe::router_data)
