troupe_test(NAME router_unit RING unit
  SOURCES
    call_lines_test.cpp
    call_table_failover_test.cpp
    call_table_modes_test.cpp
    call_table_test.cpp
    call_wire_test.cpp
    cluster_replies_test.cpp
    cluster_view_test.cpp
    command_replies_test.cpp
    command_table_test.cpp
    command_watch_test.cpp
    data_calls_model_test.cpp
    data_calls_refusal_test.cpp
    data_calls_slaves_test.cpp
    data_calls_test.cpp
    data_command_test.cpp
    data_map_builder_test.cpp
    data_map_test.cpp
    door_commands_test.cpp
    door_info_test.cpp
    dump_test.cpp
    forwards_test.cpp
    hash_commands_test.cpp
    keyed_calls_test.cpp
    key_slot_test.cpp
    lost_replay_test.cpp
    pipeline_call_test.cpp
    pipeline_near_rows_test.cpp
    pipeline_readonly_test.cpp
    pipeline_test.cpp
    pipeline_unfinished_test.cpp
    read_reply_test.cpp
    replica_choice_test.cpp
    request_fields_test.cpp
    resp_door_config_test.cpp
    resp_parser_test.cpp
    resp_reply_test.cpp
    service_http_test.cpp
    service_test.cpp
    session_closings_test.cpp
    sessions_test.cpp
    sip_hash_test.cpp
    string_evaluator_test.cpp
    command_rights_test.cpp
  DEPS troupe::router)
target_compile_definitions(router_unit PRIVATE TROUPE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

troupe_test(NAME web_session_unit RING unit
  SOURCES web_session_test.cpp
  DEPS troupe::web_session)

troupe_test(NAME choice_unit RING unit
  SOURCES
    access_rules_test.cpp
    balancer_test.cpp
    caller_routes_test.cpp
    call_settings_test.cpp
    choose_test.cpp
    condition_test.cpp
    lua_script_test.cpp
    overload_sim_test.cpp
    retry_budget_test.cpp
    target_group_test.cpp
    authorizations_test.cpp
  DEPS troupe::choice)

troupe_test(NAME entity_unit RING unit
  SOURCES
    entity/activation_test.cpp
    entity/entity_model_test.cpp
    entity/entity_values_test.cpp
    entity/outbox_queue_test.cpp
  DEPS troupe::entity)

troupe_test(NAME sql_unit RING unit
  SOURCES
    sql/sql_answer_test.cpp
    sql/sql_group_test.cpp
    sql/sql_login_test.cpp
    sql/sql_roles_test.cpp
    sql/sql_session_test.cpp
    sql/sql_statement_test.cpp
  DEPS troupe::sql)

troupe_test(NAME sql_group_unit RING unit
  SOURCES
    sql_group/group_world.cpp
    sql_group/server_model.cpp
    sql_group/sql_relay_log_test.cpp
    sql_group/sql_statements_test.cpp
    sql_group/sql_supervisor_sim_test.cpp
  DEPS troupe::sql_supervisor)

troupe_test(NAME router_integration RING integration
  SOURCES
    fake_shard.cpp
    resp_door_clients_test.cpp
    resp_door_fixture.cpp
    resp_door_test.cpp
    socket_poller_test.cpp
  DEPS troupe::router)

troupe_test(NAME router_actor RING actor
  SOURCES
    data_client_actor_test.cpp
    data_router_actor_test.cpp
    data_router_links_test.cpp
    data_world.cpp
    external_calls_actor_test.cpp
    service_host_actor_test.cpp
    service_limits_test.cpp
    service_router_actor_test.cpp
    service_access_test.cpp
  DEPS troupe::router troupe::sim)

troupe_test(NAME http_unit RING unit
  SOURCES
    access_line_test.cpp
    address_lease_test.cpp
    front_forwarding_test.cpp
    front_registration_test.cpp
    front_routes_test.cpp
    front_rules_test.cpp
    http_body_test.cpp
    http_head_test.cpp
    http_smuggling_test.cpp
    server_group_test.cpp
    trace_parent_test.cpp
  DEPS troupe::http)

troupe_test(NAME http_integration RING integration
  SOURCES
    front_calls_test.cpp
    front_door_test.cpp
    front_groups_test.cpp
    http_door_test.cpp
  DEPS troupe::http)

troupe_fuzzer(http_fuzz.cpp
  router/front/forwarding.cpp router/front/path.cpp router/http/body.cpp
  router/http/characters.cpp router/http/head.cpp router/http/response.cpp
  router/resp/letter_case.cpp)
troupe_fuzzer(preface_fuzz.cpp
  router/proxy_header_door.cpp router/resp/letter_case.cpp router/tls_door.cpp)
