# Tests. Each has these labels:
#
#   unit, actor, ...  its ring
#   folder:PATH       the code that it tests
#   needs:TARGET      what must be built for it
#   long              `make test` leaves it out; CI runs it in turn (tests/long_tests.py)
#   seconds:N         how long a long test takes
#   full              a long form, which only `make test-all` runs
#   rebuild           a long form that compiles all of troupe; only `make test-builds` runs it
#   sanitized         `make asan` and `make tsan` run it
#
# The default target builds what `make test` needs, and `all-tests` what all tests need. The
# target `tests-of-router-sql` builds what the tests of router/sql and of the folders in it need,
# and `unit-tests-of-router-sql` the same for the rings unit and actor.

add_custom_target(quick-tests ALL)
add_custom_target(sanitized-tests)
add_custom_target(all-tests)
add_dependencies(all-tests quick-tests)

# The rings simulation and tidy only compute, and wait for no real time. So they run in the
# background, in the time that the other tests leave: with a low priority, one on each core
# (tools/ctest.sh), and from the start of a run.
set(TROUPE_LAST nice -n 10)
set(TROUPE_BACKGROUND RESOURCE_GROUPS cores:1)
set(TROUPE_BACKGROUND_COST 10000)

# A test in the background gets hardly any CPU time until the other tests are over, so its limit
# must outlast a whole run.
set(TROUPE_TIMEOUT_tidy 3600)
set(TROUPE_TIMEOUT_unit 60)
set(TROUPE_TIMEOUT_actor 120)
set(TROUPE_TIMEOUT_simulation 3600)
set(TROUPE_TIMEOUT_integration 600)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize") # These builds run many times slower.
  set(TROUPE_SANITIZED ON)
  set(TROUPE_TIMEOUT_unit 1200)
  set(TROUPE_TIMEOUT_actor 1200)
  set(TROUPE_TIMEOUT_integration 1200)
endif()

# The share of the processor that a case needs, in quarters of a core. ctest runs with four
# jobs for each core. A test in the background counts with the share that it takes from others.
set(TROUPE_WEIGHT_tidy 1)
set(TROUPE_WEIGHT_unit 2)
set(TROUPE_WEIGHT_actor 2)
set(TROUPE_WEIGHT_simulation 1)
set(TROUPE_WEIGHT_integration 2)
if(TROUPE_SANITIZED) # These programs compute where others wait.
  foreach(ring IN ITEMS unit actor simulation integration)
    set(TROUPE_WEIGHT_${ring} 4)
  endforeach()
endif()

# Most test programs contain much of the project, and symbols are two thirds of each.
option(TROUPE_TEST_SYMBOLS "Keep the symbols of test programs in a release build" OFF)
if(NOT (TROUPE_TEST_SYMBOLS OR CMAKE_BUILD_TYPE STREQUAL "Debug" OR TROUPE_SANITIZED))
  set(TROUPE_TEST_LINK LINKER:--strip-all)
endif()

add_library(troupe_test_flags INTERFACE)
target_compile_options(troupe_test_flags INTERFACE
  $<TARGET_PROPERTY:troupe_warnings,INTERFACE_COMPILE_OPTIONS> -Wno-missing-braces)
target_compile_definitions(troupe_test_flags INTERFACE
  DOCTEST_CONFIG_SUPER_FAST_ASSERTS $<$<BOOL:${TROUPE_SANITIZED}>:TROUPE_SANITIZER>)

foreach(folder IN LISTS TROUPE_FOLDERS)
  while(NOT folder STREQUAL "")
    string(REPLACE "/" "-" name "${folder}")
    if(NOT TARGET tests-of-${name})
      add_custom_target(tests-of-${name})
      add_custom_target(unit-tests-of-${name})
    endif()
    cmake_path(GET folder PARENT_PATH folder)
  endwhile()
endforeach()

# Sets RESULT to the labels of a test, and lets the targets of its folders build NEEDS. Without
# FOLDERS, the test is of the folder that this one mirrors. A folder stands for all in it.
function(troupe_test_labels RESULT RING DEPTH FOLDERS NEEDS)
  if(NOT DEFINED TROUPE_TIMEOUT_${RING})
    message(FATAL_ERROR "there is no ring of tests '${RING}'")
  endif()
  if(NOT FOLDERS)
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
      BASE_DIRECTORY "${PROJECT_SOURCE_DIR}/tests" OUTPUT_VARIABLE FOLDERS)
  endif()
  list(TRANSFORM NEEDS PREPEND needs: OUTPUT_VARIABLE labels)
  list(PREPEND labels ${RING} ${DEPTH})
  if(NEEDS)
    add_dependencies(all-tests ${NEEDS})
    if(NOT DEPTH)
      add_dependencies(quick-tests ${NEEDS})
      if(RING MATCHES "^(unit|actor)$")
        add_dependencies(sanitized-tests ${NEEDS})
        list(APPEND labels sanitized)
      endif()
    endif()
  endif()
  foreach(named IN LISTS FOLDERS)
    set(folders ${TROUPE_FOLDERS})
    list(FILTER folders INCLUDE REGEX "^${named}(/|$)")
    if(NOT folders)
      message(FATAL_ERROR "cmake/folders.txt has no folder '${named}'")
    endif()
    foreach(folder IN LISTS folders)
      list(APPEND labels "folder:${folder}")
      while(NEEDS AND NOT folder STREQUAL "")
        string(REPLACE "/" "-" name "${folder}")
        add_dependencies(tests-of-${name} ${NEEDS})
        if(RING MATCHES "^(unit|actor)$" AND NOT DEPTH)
          add_dependencies(unit-tests-of-${name} ${NEEDS})
        endif()
        cmake_path(GET folder PARENT_PATH folder)
      endwhile()
    endforeach()
  endforeach()
  set(${RESULT} ${labels} PARENT_SCOPE)
endfunction()

# troupe_label_test(TEST RING unit [LONG seconds|FULL] [FOLDERS router/sql ...] [NEEDS target ...]),
# for a test of add_test(). It gets the time limit and the weight of its ring, unless it has its
# own. The seconds are roughly how long it takes, with the build of what only long tests need.
function(troupe_label_test TEST)
  cmake_parse_arguments(PARSE_ARGV 1 arg "FULL" "RING;LONG" "FOLDERS;NEEDS")
  set(depth "")
  if(arg_FULL)
    set(depth full)
  elseif(arg_LONG)
    set(depth long)
  endif()
  troupe_test_labels(labels "${arg_RING}" "${depth}" "${arg_FOLDERS}" "${arg_NEEDS}")
  if(arg_LONG)
    list(APPEND labels seconds:${arg_LONG})
  endif()
  set_property(TEST "${TEST}" PROPERTY LABELS ${labels})
  get_property(has_limit TEST "${TEST}" PROPERTY TIMEOUT SET)
  if(NOT has_limit)
    set_property(TEST "${TEST}" PROPERTY TIMEOUT ${TROUPE_TIMEOUT_${arg_RING}})
  endif()
  get_property(has_weight TEST "${TEST}" PROPERTY PROCESSORS SET)
  if(NOT has_weight)
    set_property(TEST "${TEST}" PROPERTY PROCESSORS ${TROUPE_WEIGHT_${arg_RING}})
  endif()
  # The longest tests start first, so that none runs alone at the end.
  get_property(has_cost TEST "${TEST}" PROPERTY COST SET)
  if(arg_LONG AND NOT has_cost)
    math(EXPR cost "${TROUPE_WEIGHT_${arg_RING}} * ${arg_LONG}")
    set_property(TEST "${TEST}" PROPERTY COST ${cost})
  endif()
  if(arg_RING STREQUAL "simulation") # Its command must begin with TROUPE_LAST.
    get_property(cost TEST "${TEST}" PROPERTY COST)
    math(EXPR cost "${TROUPE_BACKGROUND_COST} + 0${cost}")
    set_tests_properties("${TEST}" PROPERTIES ${TROUPE_BACKGROUND} COST ${cost})
  endif()
endfunction()

# troupe_sanitize(TEST...): the sanitizers run these beside the quick unit and actor tests.
function(troupe_sanitize)
  foreach(test IN LISTS ARGN)
    get_property(needs TEST "${test}" PROPERTY LABELS)
    list(FILTER needs INCLUDE REGEX "^needs:")
    list(TRANSFORM needs REPLACE "^needs:" "")
    add_dependencies(sanitized-tests ${needs})
    set_property(TEST "${test}" APPEND PROPERTY LABELS sanitized)
  endforeach()
endfunction()

# troupe_test_tool(NAME SOURCES a.cpp ... DEPS ...): a program in tests-bin that a test runs.
function(troupe_test_tool NAME)
  troupe_executable(${NAME} ${ARGN})
  target_link_options(${NAME} PRIVATE ${TROUPE_TEST_LINK})
  add_dependencies(all-tests ${NAME})
  set_target_properties(${NAME} PROPERTIES EXCLUDE_FROM_ALL ON
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests-bin")
endfunction()

# troupe_test(RING unit [NAME x] [FOLDERS ...] [ALONE REGEX] [LONG seconds] [OWN_PROGRAM]
#             [FULL VARIABLE=value ...] SOURCES a_test.cpp ... DEPS troupe::x ...)
#
# Adds a suite, by default named after folder and ring: storage_log_unit. Each of its TEST_CASEs
# is a ctest case. Tests run in the build directory, so that bin/troupe is the program under
# test. Nothing runs beside the cases that match ALONE: they measure time. The variables of
# FULL give the suite's long form.
#
# With batches, the suites of a top folder share a program, such as tests-bin/storage_tests,
# because each link takes seconds. Simulations have their own, and so has a suite with
# OWN_PROGRAM, for which the caller can then generate protos. Such a program has the suite's name.
#
# The cases are not optimised, and what they test is compiled as it is shipped. Only
# simulations compute so long in their own code that they need -O1.
function(troupe_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "OWN_PROGRAM" "NAME;RING;ALONE;LONG"
    "FOLDERS;FULL;SOURCES;DEPS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR "troupe_test: SOURCES missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
    BASE_DIRECTORY "${PROJECT_SOURCE_DIR}/tests" OUTPUT_VARIABLE folder)
  if(NOT arg_NAME)
    string(REPLACE "/" "_" arg_NAME "${folder}_${arg_RING}")
  endif()
  set(program ${arg_NAME})
  set(level 0)
  set(filter "")
  if(arg_RING STREQUAL "simulation")
    set(level 1)
  elseif(TROUPE_BATCHES AND NOT arg_OWN_PROGRAM)
    string(REGEX MATCH "^[^/]+" program "${folder}")
    string(APPEND program _tests)
    set(filter --test-suite=${arg_NAME})
  endif()
  set_property(GLOBAL APPEND_STRING PROPERTY TROUPE_SUITES "${arg_NAME} ${program} ${filter}\n")

  if(NOT TARGET ${program})
    add_executable(${program} EXCLUDE_FROM_ALL)
    target_link_libraries(${program} PRIVATE troupe_test_support troupe_test_flags
      $<TARGET_NAME_IF_EXISTS:troupe_sanitizers>)
    target_link_options(${program} PRIVATE ${TROUPE_TEST_LINK})
    set_target_properties(${program} PROPERTIES
      RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests-bin")
  endif()
  target_link_libraries(${program} PRIVATE ${arg_DEPS})
  if(filter)
    troupe_includes(texts ${arg_SOURCES})
    list(JOIN texts "" text)
    troupe_batch(${program} 0 ${arg_NAME}
      "#include <doctest/doctest.h>\nTEST_SUITE_BEGIN(\"${arg_NAME}\");\n${text}TEST_SUITE_END();\n")
  else()
    troupe_sources(${program} ${level} ${arg_SOURCES})
  endif()
  if(arg_RING STREQUAL "simulation")
    troupe_libraries_of(libraries ${arg_DEPS})
    troupe_optimised_objects(objects ${libraries})
    target_sources(${program} PRIVATE ${objects})
  endif()

  # CI chooses long tests before it builds them, and a sanitized program starts slowly.
  if(arg_LONG OR TROUPE_SANITIZED)
    troupe_whole_suite(${arg_NAME} ${program} "${filter}")
  else()
    troupe_single_cases(${arg_NAME} ${program} "${filter}")
  endif()
  if(arg_FULL)
    list(JOIN arg_FULL " " variables)
    set(test "suite: ${arg_NAME} ${variables}")
    add_test(NAME "${test}" COMMAND ${TROUPE_LAST} $<TARGET_FILE:${program}> ${filter}
      WORKING_DIRECTORY "${PROJECT_BINARY_DIR}")
    set_tests_properties("${test}" PROPERTIES ENVIRONMENT "${arg_FULL}" TIMEOUT 3600 COST 1000)
    troupe_label_test("${test}" RING simulation FULL FOLDERS ${arg_FOLDERS} NEEDS ${program})
  endif()
endfunction()

# A suite or a case that has another name by now would run nothing and pass.
set(TROUPE_NO_CASE "test cases: +0 [|]")

# The two ways to run a suite. Both read the arguments of troupe_test().
function(troupe_whole_suite NAME PROGRAM FILTER)
  set(test "suite: ${NAME}")
  set(launcher "")
  if(arg_RING STREQUAL "simulation")
    set(launcher ${TROUPE_LAST})
  endif()
  add_test(NAME "${test}" COMMAND ${launcher} $<TARGET_FILE:${PROGRAM}> ${FILTER}
    WORKING_DIRECTORY "${PROJECT_BINARY_DIR}")
  set_tests_properties("${test}" PROPERTIES FAIL_REGULAR_EXPRESSION "${TROUPE_NO_CASE}")
  if(arg_ALONE)
    set_tests_properties("${test}" PROPERTIES RUN_SERIAL ON)
  endif()
  troupe_label_test("${test}" RING ${arg_RING} LONG ${arg_LONG} FOLDERS ${arg_FOLDERS}
    NEEDS ${PROGRAM})
  if(arg_RING STREQUAL "integration") # Their threads and sockets are real.
    troupe_sanitize("${test}")
  endif()
endfunction()

function(troupe_single_cases NAME PROGRAM FILTER)
  set(cases "${CMAKE_CURRENT_BINARY_DIR}/${NAME}.cases")
  add_custom_command(OUTPUT "${cases}"
    COMMAND ${PROGRAM} ${FILTER} --list-test-cases "--out=${cases}"
    DEPENDS ${PROGRAM}
    COMMENT "Listing the cases of ${NAME}"
    VERBATIM)
  add_custom_target(${NAME}_cases DEPENDS "${cases}")
  troupe_test_labels(labels "${arg_RING}" "" "${arg_FOLDERS}" ${NAME}_cases)
  set(timeout ${TROUPE_TIMEOUT_${arg_RING}})
  set(weight ${TROUPE_WEIGHT_${arg_RING}})
  set(launcher "")
  set(background "")
  if(arg_RING STREQUAL "simulation")
    list(JOIN TROUPE_LAST " " launcher)
    string(JOIN " " background ${TROUPE_BACKGROUND} COST ${TROUPE_BACKGROUND_COST})
  endif()
  set(script "${CMAKE_CURRENT_BINARY_DIR}/${NAME}_cases.cmake")
  configure_file("${PROJECT_SOURCE_DIR}/cmake/test_cases.cmake.in" "${script}" @ONLY)
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${script}")
endfunction()

# troupe_fuzzer(NAME.cpp SOURCES... [DEPS ...]): random input for the parsers in these sources,
# which it compiles again, with sanitizers. NAME [SECONDS [SEED]] runs for longer. In the build of
# `make fuzz`, all libraries have sanitizers, and libFuzzer chooses the input.
add_custom_target(fuzzers)
function(troupe_fuzzer MAIN)
  if(TROUPE_SANITIZED AND NOT TROUPE_GUIDED) # The other builds have it, with sanitizers of its own.
    return()
  endif()
  cmake_parse_arguments(arg "" "" "DEPS" ${ARGN})
  get_filename_component(NAME ${MAIN} NAME_WE)
  list(TRANSFORM arg_UNPARSED_ARGUMENTS PREPEND "${PROJECT_SOURCE_DIR}/" OUTPUT_VARIABLE sources)
  add_executable(${NAME} EXCLUDE_FROM_ALL)
  add_dependencies(fuzzers ${NAME})
  set(TROUPE_PRECOMPILED "") # It was made without sanitizers.
  troupe_sources(${NAME} 1 ${MAIN} ${sources})
  target_link_libraries(${NAME} PRIVATE
    ${arg_DEPS} troupe::actors_base Boost::headers OpenSSL::SSL troupe_warnings)
  # A source is in its library, too. The copy with sanitizers comes first.
  target_link_options(${NAME} PRIVATE
    -fsanitize=address,undefined LINKER:--allow-multiple-definition)
  set_target_properties(${NAME} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests-bin")
  if(TROUPE_GUIDED)
    target_compile_definitions(${NAME} PRIVATE TROUPE_GUIDED)
    execute_process(COMMAND "${CMAKE_CXX_COMPILER}"
      "-print-file-name=libclang_rt.fuzzer_no_main-${CMAKE_SYSTEM_PROCESSOR}.a"
      OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
    target_link_libraries(${NAME} PRIVATE "${library}")
    return()
  endif()
  target_compile_options(${NAME} PRIVATE -fsanitize=address,undefined -fno-sanitize-recover=all)
  add_test(NAME "${NAME}: random input is read in one way" COMMAND ${NAME} 3
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  troupe_label_test("${NAME}: random input is read in one way" RING unit LONG 25 NEEDS ${NAME})
endfunction()
