troupe_library(NAME storage_sickness
  COLD
    diagnosis.cpp
    diagnosis_actor.cpp
    recent_times.cpp
    sickness.proto
    sickness_part.cpp
    symptom.cpp
  DEPS troupe::storage_shards)
