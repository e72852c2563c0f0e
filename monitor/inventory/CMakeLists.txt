troupe_library(NAME monitor_inventory
  COLD
    inventory.proto
    inventory_part.cpp
    setting_rules.cpp
    settings_part.cpp
  DEPS troupe::router_data)
