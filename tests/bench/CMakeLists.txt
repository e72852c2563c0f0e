# Programs of `make bench`; run.py takes their figures.

find_library(CAF_IO_LIBRARY caf_io REQUIRED)
# Only `make bench` installs gRPC.
pkg_check_modules(GRPC QUIET IMPORTED_TARGET grpc++)
find_program(GRPC_PLUGIN grpc_cpp_plugin)

add_custom_target(bench_programs)
add_dependencies(bench_programs programs)

# bench_program(NAME SOURCES a.cpp ... DEPS x ...). All have the allocator of our programs.
function(bench_program NAME)
  set(TROUPE_TEST_LINK "") # Profiles need the symbols.
  troupe_test_tool(${NAME} ${ARGN})
  add_dependencies(bench_programs ${NAME})
endfunction()

troupe_protos(troupe_bench_proto bench.proto)
bench_program(service_bench
  SOURCES service_bench.cpp
  DEPS troupe::kit troupe_bench_proto)
troupe_generate(service_bench counter.proto)
bench_program(caf_yardstick
  SOURCES caf_yardstick.cpp
  DEPS CAF::core "${CAF_IO_LIBRARY}")
bench_program(resp_load
  SOURCES resp_load.cpp
  DEPS troupe::storage_model Boost::headers CLI11::CLI11 Threads::Threads)
bench_program(membership_bench
  SOURCES membership_bench.cpp ../simulation/membership_world.cpp
  DEPS troupe::cluster_membership CLI11::CLI11 nlohmann_json::nlohmann_json)
bench_program(choice_bench
  SOURCES choice_bench.cpp
  DEPS troupe::router_rules)

if(GRPC_FOUND AND GRPC_PLUGIN)
  set(stem "${TROUPE_GENERATED_DIR}/tests/bench/bench.grpc.pb")
  add_custom_command(
    OUTPUT "${stem}.cc" "${stem}.h"
    COMMAND protobuf::protoc "--grpc_out=${TROUPE_GENERATED_DIR}"
      "--plugin=protoc-gen-grpc=${GRPC_PLUGIN}"
      -I "${PROJECT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/bench.proto"
    DEPENDS bench.proto
    VERBATIM)
  add_library(troupe_bench_grpc STATIC EXCLUDE_FROM_ALL "${stem}.cc")
  troupe_generated(troupe_bench_grpc "${stem}.h")
  target_link_libraries(troupe_bench_grpc PUBLIC troupe_bench_proto PkgConfig::GRPC)
  bench_program(grpc_yardstick SOURCES grpc_yardstick.cpp DEPS troupe_bench_grpc)
endif()

# So that neither rots between two measurements.
add_test(NAME "bench: membership is measured"
  COMMAND ${TROUPE_LAST} $<TARGET_FILE:membership_bench> --nodes 10 --node-hours 0.1 --crashes 2)
set_tests_properties("bench: membership is measured" PROPERTIES
  TIMEOUT 60 PASS_REGULAR_EXPRESSION "starved.*crashes\":2,.*missed\":0")
troupe_label_test("bench: membership is measured" RING simulation LONG 30
  FOLDERS cluster/membership NEEDS membership_bench)
add_test(NAME "bench: the engine answers raw requests"
  COMMAND sh -c "echo 1000 8 | $<TARGET_FILE:caf_yardstick> local")
set_tests_properties("bench: the engine answers raw requests" PROPERTIES
  TIMEOUT 60 PASS_REGULAR_EXPRESSION " 0\n$")
troupe_label_test("bench: the engine answers raw requests" RING integration LONG 20
  FOLDERS actors/engine NEEDS caf_yardstick)
add_test(NAME "bench: choices are measured" COMMAND choice_bench 1000)
set_tests_properties("bench: choices are measured" PROPERTIES
  PASS_REGULAR_EXPRESSION "1000 providers, p2c: [0-9]+")
troupe_label_test("bench: choices are measured" RING unit LONG 10
  FOLDERS router/rules NEEDS choice_bench)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME "bench: only a whole run replaces the table"
  COMMAND ${Python3_EXECUTABLE} -B "${CMAKE_CURRENT_SOURCE_DIR}/run_test.py")
troupe_label_test("bench: only a whole run replaces the table" RING unit FOLDERS actors/engine)
add_test(NAME "bench: loads of actors count exactly"
  COMMAND ${Python3_EXECUTABLE} -B "${CMAKE_CURRENT_SOURCE_DIR}/actor_loads_test.py")
troupe_label_test("bench: loads of actors count exactly" RING unit FOLDERS actors/engine)
# Only the worker in TypeScript compiles this file.
cmake_path(APPEND CMAKE_CURRENT_SOURCE_DIR actors/flows.proto OUTPUT_VARIABLE flows_proto)
set_property(TEST "bench: loads of actors count exactly" PROPERTY REQUIRED_FILES ${flows_proto})
