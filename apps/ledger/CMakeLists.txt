troupe_library(NAME ledger LEVEL 1
  SOURCES
    audit.cpp
    entry_maker.cpp
    load.cpp
    rota_load.cpp
    rota_services.cpp
    services.cpp
    shop_audit.cpp
    shop_load.cpp
    shop_operator.cpp
    shop_services.cpp
    test_app.cpp
    witness.cpp
  DEPS troupe::kit)
troupe_generate(troupe_ledger ledger.proto ledger_rota.proto ledger_shop.proto)
