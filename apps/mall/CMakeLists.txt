# The shop is an app of its own, which the mall serves too. Tests link programs in which their
# own item.cpp or version.cpp replaces the one here, so these two are in no batch.
set(shop "${PROJECT_SOURCE_DIR}/examples/shop")
troupe_archive(troupe_shop)
troupe_compile(troupe_shop 1 ${shop}/item.cpp ${shop}/version.cpp)
troupe_sources(troupe_shop 1 ${shop}/accounts.cpp ${shop}/office.cpp ${shop}/web.cpp)
troupe_generate(troupe_shop ${shop}/shop.proto PROTO_DIRS ${shop})
target_include_directories(troupe_shop PUBLIC ${shop})
target_link_libraries(troupe_shop PUBLIC troupe::kit Crypt::crypt PRIVATE troupe_warnings)

troupe_library(NAME mall LEVEL 1
  SOURCES
    inventory.cpp
    inventory_calls.cpp
    sale_book.cpp
    sale_floor.cpp
    sale_simulation.cpp
    wallets.cpp
  COLD
    sale.cpp
  DEPS troupe::kit troupe_shop)
troupe_generate(troupe_mall mall.proto)

troupe_program(NAME mall SOURCES main.cpp DEPS troupe::mall)
