find_package(Python3 REQUIRED COMPONENTS Interpreter)

# troupe_script_test(NAME WEIGHT|ALONE SECONDS [LONG] FOLDERS folder... [NEEDS target...])
#
# The cases of NAME.py, which run bin/troupe as processes. Scripts run side by side: each case
# has its own folder and ports (local_cluster.py).
#
# WEIGHT is the share of the processor that the script needs, in quarters of a core: 1 if it
# mostly waits, 4 if it computes or keeps a cluster under load. ALONE is for what compares times
# or counts wake-ups: it runs when nothing else does. SECONDS is roughly how long it takes. The
# scripts with the most work start first, and the small ones fill the gaps.
#
# `make test` leaves a LONG script out. FOLDERS are those whose code it tests. NEEDS are the
# targets that it needs beside `programs`.
function(troupe_script_test NAME WEIGHT SECONDS)
  cmake_parse_arguments(PARSE_ARGV 3 arg "LONG" "" "FOLDERS;NEEDS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_FOLDERS)
    message(FATAL_ERROR
      "troupe_script_test(${NAME}): FOLDERS missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  set(facts FOLDERS ${arg_FOLDERS} NEEDS programs ${arg_NEEDS})
  set(${NAME}_facts ${facts} PARENT_SCOPE)
  set(${NAME}_weight ${WEIGHT} PARENT_SCOPE)
  troupe_script_run("integration: ${NAME}" ${NAME} ${WEIGHT} ${SECONDS})
  if(arg_LONG)
    list(PREPEND facts LONG ${SECONDS})
  endif()
  troupe_label_test("integration: ${NAME}" RING integration ${facts})
endfunction()

# troupe_script_case(NAME CASE SECONDS): `make test` runs this case of a long script.
function(troupe_script_case NAME CASE SECONDS)
  set(test "integration: ${NAME} ${CASE}")
  troupe_script_run("${test}" ${NAME} ${${NAME}_weight} ${SECONDS} -k ${CASE})
  # With a case that has another name by now, the script would run nothing and pass.
  set_tests_properties("${test}" PROPERTIES FAIL_REGULAR_EXPRESSION "Ran 0 tests")
  troupe_label_test("${test}" RING integration ${${NAME}_facts})
endfunction()

# troupe_script_covers(NAME folder...): CI also chooses a long script after a change in these
# folders, which are not in cmake/folders.txt.
function(troupe_script_covers NAME)
  list(TRANSFORM ARGN PREPEND folder:)
  set_property(TEST "integration: ${NAME}" APPEND PROPERTY LABELS ${ARGN})
endfunction()

# troupe_script_form(NAME WEIGHT|ALONE SECONDS VARIABLE=value...): the script's long form.
function(troupe_script_form NAME WEIGHT SECONDS)
  list(JOIN ARGN " " variables)
  set(test "integration: ${NAME} ${variables}")
  troupe_script_run("${test}" ${NAME} ${WEIGHT} ${SECONDS})
  math(EXPR limit "${TROUPE_TIMEOUT_integration} + 3 * ${SECONDS}")
  set_property(TEST "${test}" PROPERTY TIMEOUT ${limit})
  set_property(TEST "${test}" APPEND PROPERTY ENVIRONMENT ${ARGN})
  troupe_label_test("${test}" RING integration FULL ${${NAME}_facts})
endfunction()

# Adds TEST, which runs NAME.py with the further arguments.
function(troupe_script_run TEST NAME WEIGHT SECONDS)
  add_test(NAME "${TEST}"
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/${NAME}.py" ${ARGN}
    WORKING_DIRECTORY "${PROJECT_BINARY_DIR}")
  set_tests_properties("${TEST}" PROPERTIES
    SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
  if(WEIGHT STREQUAL "ALONE")
    # Before all others, so that it need not wait until they have ended.
    math(EXPR cost "100000 + ${SECONDS}")
    set_tests_properties("${TEST}" PROPERTIES RUN_SERIAL ON COST ${cost})
  else()
    math(EXPR cost "${WEIGHT} * ${SECONDS}")
    set_tests_properties("${TEST}" PROPERTIES PROCESSORS ${WEIGHT} COST ${cost})
  endif()
endfunction()

# A program with a service and a command that loads it, for tests of calls.
troupe_protos(troupe_counter_proto counter.proto)
troupe_test_tool(counter_app SOURCES counter_app.cpp counter_load.cpp
  DEPS troupe::entry troupe_counter_proto)

# A shop whose entities send each other messages, for tests of backups.
troupe_test_tool(till_app SOURCES till_app.cpp DEPS troupe::kit)
troupe_generate(till_app till.proto)

# A service that uses threads and actors.
troupe_test_tool(switchboard_app SOURCES switchboard_app.cpp DEPS troupe::kit)
troupe_generate(switchboard_app switchboard.proto)

# For the tests of gRPC clients.
troupe_test_tool(mirror_app SOURCES mirror_app.cpp DEPS troupe::kit)
troupe_generate(mirror_app mirror.proto)
troupe_test_tool(visits_app SOURCES ../../examples/visits/main.cpp DEPS troupe::kit)
troupe_generate(visits_app ../../examples/visits/visits.proto PROTO_DIRS ../../examples/visits)

# Nodes, the shell and access.
troupe_script_test(helpers_test 1 2 FOLDERS apps/local)
troupe_script_test(up_down_test 2 105 LONG FOLDERS apps/local apps/node cluster)
troupe_script_test(budgets_test 3 160 LONG
  FOLDERS actors/net actors/limits storage/space cluster/tcp)
troupe_script_test(isolation_test 6 90 LONG FOLDERS storage/replica router/redis router/documents)
troupe_script_test(supervision_test 2 110 LONG FOLDERS actors/engine apps/node NEEDS switchboard_app)
troupe_script_test(node_start_test 1 45 LONG FOLDERS apps/node)
troupe_script_test(caught_up_test 2 25 LONG FOLDERS apps/node monitor/health monitor/http)
troupe_script_test(node_conventions_test 1 15 FOLDERS apps/node actors/base)
troupe_script_test(manual_test 1 5 FOLDERS apps/entry NEEDS counter_app)
troupe_script_test(idle_nodes_test ALONE 30 LONG FOLDERS apps/node actors/engine cluster storage)
troupe_script_test(shell_test 1 110 FOLDERS apps/shell apps/base cluster registry
  NEEDS counter_app)
troupe_script_test(keys_test 2 55 LONG FOLDERS router/access cluster/keys)
troupe_script_test(first_cluster_test 2 35 FOLDERS apps/setup router/join)
troupe_script_test(changed_machine_test 2 30 LONG FOLDERS apps/setup router/join)
troupe_script_test(read_only_keys_test 1 6 FOLDERS cluster/keys router/access)
troupe_script_test(certificates_test 1 40 FOLDERS cluster/authority router/http)
troupe_script_test(issuers_test 1 15 FOLDERS router/issuers cluster/keys actors/access)
troupe_script_test(log_io_test 1 5 FOLDERS storage/log storage/shards actors/os)
troupe_script_test(joining_test 1 8 FOLDERS cluster/link cluster/founding)
troupe_script_test(access_test 1 12 FOLDERS router/access actors/access cluster/keys
  NEEDS counter_app)

# Calls and apps.
troupe_script_test(rules_test 1 14 FOLDERS router/rules router/documents NEEDS counter_app)
troupe_script_test(entrances_test 1 10 FOLDERS router/calls router/front router/redis/port
  NEEDS attached_app)
troupe_script_test(dubbo_test 2 30 FOLDERS router/dubbo/import router/dubbo/registry
  NEEDS mirror_app)
troupe_script_test(grpc_port_test 2 50 FOLDERS router/grpc/port router/http
  NEEDS mirror_app visits_app)
troupe_script_test(grpc_providers_test 2 90
  FOLDERS router/grpc/providers router/grpc/client apps/run)
troupe_script_test(grpc_passing_test 2 60 LONG FOLDERS router/grpc router/calls)
troupe_script_test(http2_limits_test 1 12 FOLDERS router/grpc/port router/http NEEDS mirror_app)
troupe_script_test(service_settings_test 1 25 FOLDERS router/calls router/documents registry
  NEEDS counter_app)
troupe_script_test(calls_memory_test 4 5 LONG FOLDERS router/calls NEEDS service_bench)
troupe_script_test(busy_service_test 4 17 LONG FOLDERS router/calls actors/engine NEEDS counter_app)
troupe_script_test(overload_test 1 10 FOLDERS router/calls NEEDS ticker_app)
troupe_script_test(streams_test 1 25 FOLDERS router/calls apps/kit NEEDS ticker_app)
troupe_script_test(call_failover_test ALONE 5 LONG FOLDERS router/calls registry NEEDS counter_app)
troupe_script_test(leave_under_load_test 2 35 LONG FOLDERS router/calls apps/node NEEDS counter_app)
troupe_script_test(rolling_test 2 85 LONG FOLDERS router/calls apps/local NEEDS counter_app)
troupe_script_test(stored_types_test 1 40 FOLDERS router/types apps/local NEEDS till_app)
troupe_script_test(building_test 3 45 FOLDERS apps/kit NEEDS package)
troupe_script_test(failed_messages_test 1 18 FOLDERS router/entities router/backups NEEDS till_app)
troupe_script_test(timers_test 1 20 FOLDERS router/entities router/jobs apps/kit NEEDS till_app)
troupe_script_test(jobs_test 2 20 FOLDERS router/jobs)
troupe_script_test(clocks_test 1 60 LONG FOLDERS storage/clocks router/jobs)
troupe_script_test(first_release_test 4 65 LONG FOLDERS apps/legacy apps/node NEEDS package)
troupe_script_test(languages_test 3 50 LONG FOLDERS router/grpc router/entities apps/setup)
troupe_script_test(saga_outage_test 3 55 LONG FOLDERS router/entities)
troupe_script_test(sdk_mistakes_test 4 45 LONG FOLDERS router/grpc)
troupe_script_test(sdk_python_test 3 30 LONG FOLDERS router/grpc router/listing)
troupe_script_test(sdk_typescript_test 3 45 LONG FOLDERS router/grpc router/listing)
troupe_script_test(sdk_tickets_test 4 50 LONG FOLDERS router/grpc router/listing)
troupe_script_test(examples_test 4 145 LONG FOLDERS apps/kit apps/entry router/entities
  NEEDS package)
troupe_script_test(zookeeper_test 2 55 LONG FOLDERS router/zookeeper router/backups)
troupe_script_test(zookeeper_comparison_test 3 6 FOLDERS router/zookeeper)
troupe_script_test(actors_test 1 8 FOLDERS apps/kit NEEDS switchboard_app)
troupe_script_test(mistakes_test 4 10 LONG FOLDERS apps/kit NEEDS protoc-gen-troupe)
troupe_script_test(snippets_test 4 110 LONG FOLDERS apps/kit NEEDS package)
troupe_script_test(dubbo_java_test 1 30 LONG FOLDERS router/dubbo/registry router/grpc/providers)
troupe_script_test(tutorial_test 4 170 LONG FOLDERS apps/lab apps/local apps/shell apps/kit
  NEEDS package)
troupe_script_test(guides_test 2 240 LONG FOLDERS apps/local apps/shell)
# These compile several apps, which takes ten minutes beside other tests on a slow machine.
set_tests_properties("integration: examples_test" "integration: tutorial_test"
  PROPERTIES TIMEOUT 1200)

# Redis and sessions.
troupe_script_test(resp_port_test 1 20 FOLDERS router/redis)
troupe_script_test(redis_clients_test 3 55 LONG FOLDERS router/redis)
troupe_script_test(redis_comparison_test 2 110 FOLDERS router/redis)
troupe_script_test(redis_connection_test 3 20 LONG FOLDERS router/redis)
troupe_script_test(redis_databases_test 3 30 LONG FOLDERS router/redis router/backups)
troupe_script_test(redis_cache_test 3 5 LONG FOLDERS router/redis)
troupe_script_test(redis_pubsub_test 2 30 LONG FOLDERS router/redis)
troupe_script_test(redis_libraries_test 3 15 LONG FOLDERS router/redis)
troupe_script_test(redis_scripts_failover_test 3 25 LONG FOLDERS router/redis)
troupe_script_test(redis_statistics_test 3 25 LONG FOLDERS router/redis monitor/console)
troupe_script_test(redis_import_test 3 55 LONG FOLDERS apps/redis router/redis)
troupe_script_test(redis_export_test 3 50 LONG FOLDERS apps/redis apps/backup router/redis)
troupe_script_test(redis_connection_commands_test 2 8 LONG FOLDERS router/redis)
troupe_script_test(redis_promises_test 3 130 LONG FOLDERS router/redis router/data storage/replica)
troupe_script_test(redis_sentinel_test 3 50 LONG FOLDERS router/redis)
troupe_script_test(redis_url_test 1 45 LONG FOLDERS router/redis apps/local)
troupe_script_test(slave_reads_test 1 15 FOLDERS router/redis router/data storage)
troupe_script_test(data_loops_test 3 10 LONG FOLDERS router/redis router/data storage)
troupe_script_test(system_calls_test 2 4 FOLDERS actors/engine actors/net router/redis/port)
troupe_script_test(large_reads_test ALONE 30 LONG FOLDERS router/redis router/data cluster/link)
troupe_script_test(session_clients_test 2 15 FOLDERS router/sessions router/redis)
if(TARGET tomcat_sessions) # Without it, the script says what is missing.
  set(session_manager tomcat_sessions)
endif()
troupe_script_test(tomcat_sessions_test 2 25 FOLDERS router/sessions router/front
  NEEDS ${session_manager})
troupe_script_test(tomcat_contract_test 4 50 LONG FOLDERS router/sessions NEEDS ${session_manager})

# HTTP and the load balancer.
troupe_script_test(http_test 2 5 FOLDERS router/front router/http monitor/http)
troupe_script_test(front_test 1 15 FOLDERS router/front router/http router/documents
  NEEDS counter_app)
troupe_script_test(front_servers_test 1 22 FOLDERS router/front actors/net)
troupe_script_test(front_sites_test 1 8 FOLDERS router/front)
troupe_script_test(front_upstreams_test 3 12 LONG FOLDERS router/front)
troupe_script_test(front_http2_test 2 8 FOLDERS router/front router/http)
troupe_script_test(front_browser_test 3 6 FOLDERS router/front router/http)
troupe_script_test(front_uploads_test 3 8 FOLDERS router/front)
troupe_script_test(front_tls_test 1 50 FOLDERS router/front actors/net)
troupe_script_test(front_import_test 3 20 FOLDERS router/front apps/front)
troupe_script_test(front_guards_test 3 20 LONG FOLDERS router/front router/http apps/front)
troupe_script_test(front_apps_test 3 25 LONG FOLDERS router/front apps/front)
troupe_script_test(front_large_test 1 30 LONG FOLDERS router/front router/documents)
troupe_script_test(front_address_test 2 12 FOLDERS router/front)
troupe_script_test(front_restarts_test ALONE 15 LONG FOLDERS router/front router/http)
troupe_script_test(front_memory_test 3 50 LONG FOLDERS router/front router/http)
troupe_script_test(front_cache_test 2 60 LONG FOLDERS router/front/cache router/front/proxy)
troupe_script_test(front_limits_test 2 15 LONG FOLDERS router/front/limits)
troupe_script_test(front_room_test 3 30 LONG FOLDERS router/front/room)
troupe_script_test(port_rules_test 2 55 LONG FOLDERS router/front router/documents router/access)

# SQL.
troupe_script_test(sql_test 2 20 FOLDERS router/sql)
troupe_script_test(sql_one_server_test 2 85 LONG FOLDERS router/sql)
troupe_script_test(sql_switch_test 2 15 FOLDERS router/sql)
troupe_script_test(sql_failover_test 2 30 LONG FOLDERS router/sql)
troupe_script_test(sql_group_test 2 40 LONG FOLDERS router/sql)
troupe_script_test(sql_preconditions_test 2 150 LONG FOLDERS router/sql/supervisor)
troupe_script_test(sql_domain_test 2 40 LONG FOLDERS router/sql/supervisor)
troupe_script_test(sql_comparison_test 3 50 LONG FOLDERS router/sql)
troupe_script_test(sql_programs_test 2 25 LONG FOLDERS router/sql)
troupe_script_test(sql_commits_test 2 105 LONG FOLDERS router/sql)
troupe_script_test(sql_advice_test 1 8 FOLDERS router/sql apps/shell)
troupe_script_test(sql_move_test 2 25 LONG FOLDERS router/sql)
troupe_script_test(sql_moves_test 2 40 LONG FOLDERS router/sql)
troupe_script_test(sql_disk_test 1 20 FOLDERS router/sql)
troupe_script_test(sql_dispatcher_test 2 12 FOLDERS router/sql)
troupe_script_test(sql_transactions_test 2 25 LONG FOLDERS router/sql)
troupe_script_test(sql_keeper_test 2 25 LONG FOLDERS router/sql)
troupe_script_test(sql_recovery_test 2 200 LONG FOLDERS router/sql router/backups)
troupe_script_test(sql_tables_comparison_test 3 30 LONG FOLDERS router/sql)
troupe_script_test(sql_tables_programs_test 2 55 LONG FOLDERS router/sql)
troupe_script_test(sql_concurrency_test 3 55 LONG FOLDERS router/sql)
troupe_script_test(sql_shop_test 2 35 LONG FOLDERS router/sql)

# Storage.
troupe_script_test(shard_failover_test 3 45 LONG FOLDERS storage router/data)
troupe_script_test(grow_and_shrink_test 4 30 LONG FOLDERS storage router/data)
troupe_script_test(slot_moves_test 3 30 LONG FOLDERS storage router/data router/jobs)
troupe_script_test(kill_all_test 3 12 FOLDERS storage)
troupe_script_test(durable_write_test 2 20 FOLDERS storage)
troupe_script_test(backup_test 2 135 LONG FOLDERS storage router/backups apps/backup)
troupe_script_test(scheduled_backup_test 2 30
  FOLDERS router/backups storage/repository apps/backup)
troupe_script_test(backup_repository_test 2 30 LONG
  FOLDERS apps/backup storage/objects storage/repository actors/fetch)
troupe_script_test(backup_faults_test 1 40 LONG
  FOLDERS apps/backup apps/setup router/backups storage/repository)
troupe_script_test(backup_sale_test 4 55 LONG FOLDERS router/backups apps/backup NEEDS till_app)
troupe_script_test(last_resort_test 1 70 LONG FOLDERS apps/backup)
troupe_script_test(restored_settings_test 2 65 LONG FOLDERS router/backups apps/backup)
troupe_script_test(recovery_test 3 180 LONG
  FOLDERS apps/node apps/backup router/backups router/documents router/sql/keeper storage/space)
set_tests_properties("integration: recovery_test" PROPERTIES TIMEOUT 1200)
troupe_script_test(damaged_replicas_test 1 35 LONG FOLDERS storage)
troupe_script_test(lost_data_test 1 110 LONG
  FOLDERS storage cluster/link cluster/founding apps/node)
troupe_script_test(lost_records_test 1 6 FOLDERS storage router/data)
troupe_script_test(earlier_data_test 3 105 FOLDERS apps/migration apps/mall storage router/entities
  NEEDS till_app)
troupe_script_test(replaced_node_test 1 70 LONG FOLDERS storage/catalog apps/shell router/access)
troupe_script_test(resync_test 2 18 FOLDERS storage)

# Monitoring and faults.
troupe_script_test(api_test 1 12 FOLDERS monitor/http monitor/console router/http)
troupe_script_test(alerts_test 1 15 FOLDERS monitor/alerts monitor/journal)
troupe_script_test(prometheus_test 1 45 LONG FOLDERS monitor/alerts monitor/health monitor/stats
  NEEDS counter_app)
troupe_script_test(inventory_test 1 25
  FOLDERS monitor/inventory monitor/alerts apps/report router/http)
troupe_script_test(outage_test 1 90 LONG
  FOLDERS monitor/alerts monitor/health monitor/http apps/node)
troupe_script_test(listing_test 2 12 FOLDERS router/listing monitor/console NEEDS archive_app)
troupe_script_test(console_test 4 75 LONG FOLDERS monitor/console monitor/http NEEDS counter_app)
troupe_script_test(console_front_test 3 25 LONG FOLDERS monitor/console router/front)
troupe_script_test(live_test 1 15 FOLDERS monitor/live)
troupe_script_test(shop_test 3 40 LONG FOLDERS apps/mall router/front)
troupe_script_test(drill_test 4 45 LONG FOLDERS apps/mall router/front router/sessions
  NEEDS mall_next ${session_manager})
troupe_script_test(run_test 4 50 LONG FOLDERS apps/mall monitor/live monitor/console)
troupe_script_test(inject_test 3 28 FOLDERS apps/inject)
troupe_script_test(chaos_test 3 260 LONG FOLDERS apps/lab apps/inject apps/mall storage)
troupe_script_test(soak_test 3 50 LONG FOLDERS apps/node apps/mall router/sql)
troupe_script_test(sim_scenario_test 4 15 FOLDERS apps/lab)

troupe_script_covers(examples_test cmake examples)
troupe_script_covers(guides_test
  docs/services docs/redis docs/proxy docs/sql docs/operate examples sdk)
troupe_script_covers(languages_test examples)
troupe_script_covers(recovery_test integration/recovery)
troupe_script_covers(sdk_mistakes_test sdk examples/tickets)
troupe_script_covers(sdk_python_test sdk/python)
troupe_script_covers(sdk_tickets_test sdk examples/tickets)
troupe_script_covers(sdk_typescript_test sdk/typescript)
troupe_script_covers(snippets_test cmake examples tests/integration/snippets)
troupe_script_covers(tomcat_contract_test integrations/tomcat)
troupe_script_covers(tutorial_test docs/start examples/visits)

# So that `make test` runs each feature with real processes.
troupe_script_case(budgets_test test_a_single_node_starts_on_a_full_disk_and_deletes 12)
troupe_script_case(isolation_test test_json 4)
troupe_script_case(supervision_test test_a_part_that_keeps_ending_stays_off 12)
troupe_script_case(chaos_test test_killed_masters 15)
troupe_script_case(clocks_test test_jobs_of_a_single_node_come_back 10)
troupe_script_case(examples_test test_hello 40)
troupe_script_case(first_release_test test_limit_metric_and_mall 5)
troupe_script_case(front_cache_test test_no_user_gets_the_page_of_another 5)
troupe_script_case(front_limits_test test_small_limits 10)
troupe_script_case(front_room_test test_passes_sessions_and_places_survive_the_loss_of_nodes 15)
troupe_script_case(guides_test test_packages_and_images_are_named_with_this_version 1)
troupe_script_case(languages_test test_each_language_provides_a_service_and_an_entity 30)
troupe_script_case(outage_test test_metrics_and_status_follow_the_loss_of_nodes 10)
troupe_script_case(recovery_test Completeness 1)
troupe_script_case(redis_import_test test_files_of_all_versions 10)
troupe_script_case(redis_url_test test_the_shell_reaches_its_keys 3)
troupe_script_case(redis_pubsub_test test_without_faults 8)
troupe_script_case(run_test Run 20)
troupe_script_case(slot_moves_test test_status_shows_a_move_until_it_ends 8)
troupe_script_case(sql_move_test test_everything_arrives_and_returns 10)

# docs/internals/testing.md says what each long form adds.
troupe_script_form(backup_sale_test ALONE 160 BACKUPS=full)
troupe_script_form(backup_sale_test 4 120 BACKUPS=scheduled)
troupe_script_form(budgets_test ALONE 175 BUDGETS=full)
troupe_script_form(building_test 8 1500 BUILDING=full)
troupe_script_form(console_test ALONE 50 TIMES=full)
troupe_script_form(damaged_replicas_test 1 65 DAMAGE=full)
troupe_script_form(examples_test 4 300 BUILDING=full)
troupe_script_form(front_address_test ALONE 15 TIMES=full)
troupe_script_form(front_guards_test 3 350 GUARDS=full)
troupe_script_form(front_http2_test 2 60 TROUPE_HTTP2_REQUESTS=5000)
troupe_script_form(front_import_test 3 130 REQUESTS=20000)
troupe_script_form(front_limits_test ALONE 35 LIMITS_SECONDS=30)
troupe_script_form(front_memory_test 3 300 FRONT_MEMORY=full)
troupe_script_form(front_restarts_test ALONE 180 RESTARTS=10)
troupe_script_form(front_room_test ALONE 55 ROOM=full)
troupe_script_form(port_rules_test 2 400 RESTARTS=100)
troupe_script_form(grpc_port_test 3 200 CALLS=20000)
troupe_script_form(grpc_providers_test 3 370 CALLS=20000)
troupe_script_form(jobs_test 2 60 JOBS_RUNS=20 JOBS_SECONDS=2)
troupe_script_form(joining_test ALONE 45 JOINING=full)
troupe_script_form(kill_all_test ALONE 35 KILLS=10 READY_WITHIN=10)
troupe_script_form(lost_data_test 1 160 DAMAGE=full)
troupe_script_form(overload_test ALONE 20 OVERLOAD=full)
troupe_script_form(prometheus_test ALONE 45 TIMES=full)
troupe_script_form(redis_cache_test 3 150 CACHE=full)
troupe_script_form(redis_comparison_test 2 690 COMMANDS=200000)
troupe_script_form(isolation_test ALONE 80 STALLS=full)
troupe_script_form(isolation_test ALONE 160 SHARE=3)
troupe_script_form(supervision_test ALONE 140 NODES=3)
troupe_script_form(redis_scripts_failover_test 3 160 QUEUE_JOBS=100000 ITEMS=10000 KILLS=5)
troupe_script_form(redis_sentinel_test ALONE 50 TIMES=full)
troupe_script_form(resync_test 4 90 RESYNC=full)
troupe_script_form(shard_failover_test ALONE 45 FAILOVER=full)
troupe_script_form(sql_commits_test 2 475 SQL_ROUNDS=20)
troupe_script_form(sql_concurrency_test 3 420 SQL_SEEDS=20)
troupe_script_form(sql_moves_test ALONE 80 SQL_MOVE_ROUNDS=5)
troupe_script_form(sql_tables_comparison_test 3 465 SQL_STATEMENTS=50000)
troupe_script_form(timers_test 4 630 TIMER_ENTITIES=100000)
troupe_script_form(zookeeper_comparison_test 3 90 ZOOKEEPER=full)
troupe_script_form(zookeeper_test 2 70 ZOOKEEPER=full)
# It keeps all cores busy, so nothing is lost if all other results come first.
set_property(TEST "integration: building_test BUILDING=full" PROPERTY COST -1)

# Traffic at every port, for the sanitizers.
foreach(name IN ITEMS access_test api_test data_loops_test front_http2_test front_test
    grpc_port_test http_test issuers_test resp_port_test sql_keeper_test sql_test
    zookeeper_comparison_test)
  troupe_sanitize("integration: ${name}")
  if(TROUPE_SANITIZED)
    set_property(TEST "integration: ${name}" PROPERTY PROCESSORS 8)
    set_property(TEST "integration: ${name}" APPEND PROPERTY ENVIRONMENT SANITIZED=yes)
  endif()
endforeach()
