troupe_library(NAME lab
  SOURCES
    chaos/app_load.cpp
    chaos/chaos_command.cpp
    chaos/chaos_run.cpp
    chaos/client_pool.cpp
    chaos/client_words.cpp
    chaos/fault_orders.cpp
    chaos/key_supply.cpp
    chaos/live_stage.cpp
    chaos/nemesis.cpp
    chaos/node_client.cpp
    chaos/node_processes.cpp
    chaos/node_usage.cpp
    chaos/resp_client.cpp
    chaos/run_chaos.cpp
    chaos/run_folder.cpp
    chaos/starvation.cpp
    chaos/strike.cpp
    chaos/watcher.cpp
    check/counters.cpp
    check/high_water.cpp
    check/history.cpp
    check/history_file.cpp
    check/linearizability.cpp
    check/lists.cpp
    check/lost_records.cpp
    check/masterships.cpp
    check/register_sessions.cpp
    check/registers.cpp
    check/replication_checker.cpp
    check/run_checks.cpp
    check/slot_checker.cpp
    check/violation.cpp
    cores/append_evaluator.cpp
    cores/cores.cpp
    cores/key_histories.cpp
    cores/partner_shard.cpp
    cores/replication_clients.cpp
    cores/replication_host.cpp
    cores/replication_host_output.cpp
    cores/replication_members.cpp
    cores/replication_nemesis.cpp
    cores/replication_nemesis_links.cpp
    cores/replication_nemesis_masters.cpp
    cores/replication_network.cpp
    cores/replication_options.cpp
    cores/replication_world.cpp
    cores/slave_readers.cpp
    cores/slot_movers.cpp
    fault_plan.cpp
    fault_table.cpp
    flip_log_bit.cpp
    memory_file.cpp
    report/html_report.cpp
    report/run_record.cpp
    report/text_report.cpp
    run_sim.cpp
    run_trace.cpp
    scenario.cpp
    seed_process.cpp
    seed_runner.cpp
    shrink.cpp
    sim_command.cpp
    sim_options.cpp
    sim_report.cpp
    sim_result_json.cpp
    toml_reader.cpp
    words.cpp
    world/agreement_check.cpp
    world/call_probe.cpp
    world/calm_book.cpp
    world/catalog_probe.cpp
    world/command_pipe.cpp
    world/data_connection.cpp
    world/life_clock.cpp
    world/life_disk.cpp
    world/machine.cpp
    world/node_cluster.cpp
    world/node_world.cpp
    world/rebuilt_view.cpp
    world/reference_probe.cpp
    world/replica_watch.cpp
    world/service_call.cpp
    world/session_probe.cpp
    world/sight_probe.cpp
    world/view_probe.cpp
    world/virtual_engine.cpp
    world/world_clients.cpp
    world/world_knobs.cpp
    world/world_nemesis.cpp
    world/world_nemesis_links.cpp
    world/world_nemesis_orders.cpp
    world/world_options.cpp
    world/world_stage.cpp
  DEPS troupe::local troupe::sim Boost::context OpenSSL::Crypto
    nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)

# The page of chaos reports is compiled into the program.
set(report_page "${TROUPE_GENERATED_DIR}/apps/lab/report/page.hpp")
add_custom_command(
  OUTPUT "${report_page}"
  COMMAND "${CMAKE_COMMAND}" -D "INPUT=${CMAKE_CURRENT_SOURCE_DIR}/report/page.html"
    -D "OUTPUT=${report_page}" -D NAME=page -P "${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake"
  DEPENDS report/page.html "${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake"
  COMMENT "Embedding page.html"
  VERBATIM)
target_sources(troupe_lab PRIVATE "${report_page}")
