troupe_library(NAME router_sessions LEVEL 1
  SOURCES
    http_session.cpp
    session_exchange.cpp
    stored_value_wire.cpp
    troupe_session.cpp
    web_session.cpp
    web_session_actor.cpp
    web_session_io.cpp
  COLD
    web_sessions.proto
    web_sessions_part.cpp
  DEPS troupe::router_http troupe::router_data troupe::router_redis_commands)
