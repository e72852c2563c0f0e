troupe_library(NAME router_rules
  SOURCES
    app_functions.cpp
    authorizations.cpp
    call_settings.cpp
    call_statistics.cpp
    caller_routes.cpp
    choice_table.cpp
    choose.cpp
    condition.cpp
    lua_script.cpp
    message_terms.cpp
    prefix_index.cpp
    rule.cpp
    rule_check.cpp
    term_logic.cpp
    value_sets_io.cpp
  COLD
    rule_file.cpp
    rule_names.cpp
    stored_rules.cpp
  DEPS troupe::registry troupe::router_balance troupe::router_http Lua::lua)
