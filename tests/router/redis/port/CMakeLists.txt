troupe_test(RING unit
  SOURCES
    client_filter_test.cpp
    cluster_replies_test.cpp
    cluster_view_test.cpp
    command_order_test.cpp
    command_replies_test.cpp
    command_runner_test.cpp
    command_watch_test.cpp
    cross_slots_test.cpp
    info_test.cpp
    joined_writes_test.cpp
    local_shards_test.cpp
    monitor_test.cpp
    pipeline_batch_test.cpp
    pipeline_call_test.cpp
    pipeline_near_rows_test.cpp
    pipeline_publish_test.cpp
    pipeline_readonly_test.cpp
    pipeline_test.cpp
    pipeline_unfinished_test.cpp
    port_commands_test.cpp
    port_config_test.cpp
    reply_mode_test.cpp
    resp_metrics_test.cpp
    sentinel_test.cpp
    split_job_test.cpp
    transaction_test.cpp
    vector_queue_test.cpp
  DEPS troupe::router_redis_port)

troupe_test(RING integration ALONE "end a command in time"
  SOURCES
    clients_test.cpp
    fake_shard.cpp
    port_io_test.cpp
    resp_port_fixture.cpp
  DEPS troupe::router_redis_port)
