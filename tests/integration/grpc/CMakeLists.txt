troupe_test_tool(mirror_app SOURCES mirror_app.cpp DEPS troupe::kit)
troupe_generate(mirror_app mirror.proto)
troupe_test_tool(visits_app SOURCES ../../../examples/visits/main.cpp DEPS troupe::kit)
troupe_generate(visits_app ../../../examples/visits/visits.proto
  PROTO_DIRS ../../../examples/visits)

troupe_script_test(grpc_port_test 2 50 FOLDERS router/grpc/port router/http
  NEEDS mirror_app visits_app)
troupe_script_test(grpc_providers_test 2 90
  FOLDERS router/grpc/providers router/grpc/client apps/run)
troupe_script_test(grpc_passing_test 2 60 LONG FOLDERS router/grpc router/calls)
troupe_script_test(http2_limits_test 1 12 FOLDERS router/grpc/port router/http NEEDS mirror_app)
troupe_script_test(languages_test 3 50 LONG FOLDERS router/grpc router/actors apps/setup)
troupe_script_test(hung_servers_test 1 50 LONG FOLDERS apps/run)

troupe_script_covers(languages_test examples)
troupe_script_case(languages_test test_each_language_provides_a_service_and_an_entity 30)
troupe_script_case(hung_servers_test test_a_silent_server_is_restarted 6)
troupe_script_sanitize(grpc_port_test)

troupe_script_form(grpc_port_test 3 200)
troupe_script_form(grpc_providers_test 3 370)
