troupe_library(NAME mall LEVEL 1
  SOURCES
    inventory.cpp
    inventory_calls.cpp
    mall_client.cpp
    sale_book.cpp
    sale_floor.cpp
    sale_simulation.cpp
  COLD
    sale.cpp
    sale_check.cpp
    sale_watch.cpp
  DEPS troupe::kit)
troupe_generate(troupe_mall mall.proto)

troupe_program(NAME mall SOURCES main.cpp DEPS troupe::mall)
