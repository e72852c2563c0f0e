troupe_library(NAME router_front_import
  COLD
    cache.cpp
    choices.cpp
    context.cpp
    draft.cpp
    files.cpp
    groups.cpp
    locations.cpp
    node_settings.cpp
    options.cpp
    posix_networks.cpp
    proxy.cpp
    re2_expression.cpp
    request.cpp
    script.cpp
    sites.cpp
    survey.cpp
    syntax.cpp
    translate.cpp
    values.cpp
    verdicts.cpp
  DEPS troupe::router_front_routes)
