troupe_library(NAME router_front_import
  COLD
    cache.cpp
    choices.cpp
    conditions.cpp
    context.cpp
    draft.cpp
    expression.cpp
    files.cpp
    groups.cpp
    limits.cpp
    locations.cpp
    lost_groups.cpp
    maps.cpp
    node_settings.cpp
    options.cpp
    posix_networks.cpp
    proxy.cpp
    request.cpp
    script.cpp
    sites.cpp
    steps.cpp
    survey.cpp
    syntax.cpp
    translate.cpp
    values.cpp
    verdicts.cpp
  DEPS troupe::router_front_routes)
