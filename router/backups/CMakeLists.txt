troupe_library(NAME router_backups LEVEL 1
  SOURCES slot_restore.cpp
  COLD
    backups.proto
    backups_actor.cpp
    backups_part.cpp
    cut_questions.cpp
    entries_wire.cpp
    restore_questions.cpp
  DEPS troupe::router_entities troupe::router_redis_commands)
