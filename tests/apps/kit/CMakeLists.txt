troupe_test(RING unit OWN_PROGRAM
  SOURCES
    description_test.cpp
    entity_refusals_test.cpp
    entity_service_test.cpp
    extension_test.cpp
    flow_conformance_test.cpp
    result_test.cpp
    service_object_test.cpp
    table_test.cpp
    timing_test.cpp
    workload_test.cpp
  DEPS troupe::kit)

troupe_test(RING simulation
  FOLDERS apps/kit router/calls router/actors
  FULL TROUPE_MESSAGES_SEEDS=50 TROUPE_LISTING_SEEDS=60 TIMER_ENTITIES=100000
  SOURCES
    actors_sim.cpp
    flows_sim.cpp
    jobs_sim.cpp
    listing_sim.cpp
    messages_sim.cpp
    outbox_sim.cpp
    overload_sim.cpp
    replies_sim.cpp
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
troupe_generate(apps_kit_simulation trip.proto)

set(conformance "${PROJECT_SOURCE_DIR}/sdk/conformance")
troupe_generate(apps_kit_unit "${conformance}/saga.proto" "${conformance}/flow_suite.proto"
  PROTO_DIRS "${conformance}")

troupe_generate(apps_kit_simulation archive.proto)
troupe_test_tool(archive_app SOURCES archive_main.cpp DEPS troupe::kit)
troupe_generate(archive_app archive.proto)

troupe_test_tool(attached_app SOURCES attached_main.cpp DEPS troupe::kit)
troupe_generate(attached_app shop.proto)

troupe_generate(apps_kit_simulation ticker.proto)
troupe_test_tool(ticker_app SOURCES ticker_main.cpp DEPS troupe::kit)
troupe_generate(ticker_app ticker.proto)

troupe_test(RING simulation NAME apps_kit_sessions LONG 15 FOLDERS apps/kit router/sessions
  SOURCES sessions_sim.cpp DEPS troupe::kit)
troupe_generate(apps_kit_sessions sessions.proto)

# With a compiler of apps, whichever one builds troupe.
function(troupe_header_test TARGET SOURCE TITLE COMPILER LEVEL)
  cmake_path(GET SOURCE STEM NAME)
  set(program "${PROJECT_BINARY_DIR}/tests-bin/${NAME}")
  add_custom_command(OUTPUT "${program}"
    COMMAND ${COMPILER} -std=c++20 -O${LEVEL} -I "${PROJECT_SOURCE_DIR}/apps/kit/include"
      -MD -MF "${program}.d" -o "${program}" "${CMAKE_CURRENT_SOURCE_DIR}/${SOURCE}"
    DEPENDS ${SOURCE}
    DEPFILE "${program}.d"
    VERBATIM)
  add_custom_target(${TARGET} DEPENDS "${program}")
  add_test(NAME "${TITLE}" COMMAND "${program}")
  troupe_label_test("${TITLE}" RING unit NEEDS ${TARGET})
endfunction()

troupe_header_test(miscompiled miscompiled_method.cpp "kit: a miscompiled method is recognised"
  /usr/bin/g++ 2)
troupe_header_test(hidden hidden_names.cpp "kit: an app's own sleep, random and now are called"
  g++ 0)
