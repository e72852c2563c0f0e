troupe_test(RING unit
  SOURCES
    description_test.cpp
    entity_refusals_test.cpp
    entity_service_test.cpp
    extension_test.cpp
    result_test.cpp
    service_object_test.cpp
    table_test.cpp
    timing_test.cpp
    workload_test.cpp
  DEPS troupe::kit)

troupe_test(RING simulation
  SOURCES
    actors_sim.cpp
    jobs_sim.cpp
    listing_sim.cpp
    messages_sim.cpp
    outbox_sim.cpp
    overload_sim.cpp
    streams_sim.cpp
    timers_sim.cpp
    rules_sim.cpp
    waiting_sim.cpp
    upgrade_sim.cpp
    workload_sim.cpp
  DEPS troupe::kit)

troupe_generate(apps_kit_unit shop.proto)
troupe_generate(apps_kit_simulation shop.proto)
troupe_generate(apps_kit_simulation post.proto)

troupe_generate(apps_kit_simulation archive.proto)
troupe_test_tool(archive_app SOURCES archive_main.cpp DEPS troupe::kit)
troupe_generate(archive_app archive.proto)

troupe_test_tool(attached_app SOURCES attached_main.cpp DEPS troupe::kit)
troupe_generate(attached_app shop.proto)

troupe_generate(apps_kit_simulation ticker.proto)
troupe_test_tool(ticker_app SOURCES ticker_main.cpp DEPS troupe::kit)
troupe_generate(ticker_app ticker.proto)

# With the compiler of apps, whichever one builds troupe.
set(program "${PROJECT_BINARY_DIR}/tests-bin/miscompiled_method")
add_custom_command(OUTPUT "${program}"
  COMMAND g++ -std=c++20 -O2 -I "${PROJECT_SOURCE_DIR}/apps/kit/include" -MD -MF "${program}.d"
    -o "${program}" "${CMAKE_CURRENT_SOURCE_DIR}/miscompiled_method.cpp"
  DEPENDS miscompiled_method.cpp
  DEPFILE "${program}.d"
  VERBATIM)
add_custom_target(miscompiled ALL DEPENDS "${program}")
add_test(NAME "kit: a miscompiled method is recognised" COMMAND "${program}")
troupe_label_test("kit: a miscompiled method is recognised" RING unit NEEDS miscompiled)
