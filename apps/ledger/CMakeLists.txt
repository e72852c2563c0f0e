troupe_library(NAME ledger LEVEL 1
  SOURCES
    audit.cpp
    entry_maker.cpp
    load.cpp
    services.cpp
    witness.cpp
  DEPS troupe::kit)
troupe_generate(troupe_ledger ledger.proto)
