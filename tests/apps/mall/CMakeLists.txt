troupe_test(RING unit
  SOURCES
    sale_book_test.cpp
    sale_floor_test.cpp
  DEPS troupe::mall)

troupe_test(RING simulation LONG 15
  SOURCES ../../../examples/shop/shop_test.cpp
  DEPS troupe::kit troupe_shop)

# The mall with another version of the shop, for upgrades.
set(shop "${PROJECT_SOURCE_DIR}/examples/shop")
troupe_test_tool(mall_next SOURCES ../../../apps/mall/main.cpp DEPS troupe::mall)
target_sources(mall_next PRIVATE ${shop}/version.cpp)
set_property(SOURCE ${shop}/version.cpp PROPERTY COMPILE_DEFINITIONS SHOP_VERSION="2")

# The mall with a shop that sells more than it has, to show that a check notices.
set(unchecked "${CMAKE_CURRENT_BINARY_DIR}/unchecked_item.cpp")
add_custom_command(OUTPUT "${unchecked}"
  COMMAND patch --quiet --output "${unchecked}" --input no_stock_check.patch ${shop}/item.cpp
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
  DEPENDS no_stock_check.patch ${shop}/item.cpp
  VERBATIM)
troupe_test_tool(mall_unchecked SOURCES ../../../apps/mall/main.cpp DEPS troupe::mall)
troupe_compile(mall_unchecked 0 "${unchecked}")
