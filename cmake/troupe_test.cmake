# Tests. Each has two kinds of labels: its ring, and `folder:PATH` for the code that it tests.
# The target `tests-of-router-sql` builds what the tests of router/sql and of the folders in it
# need, and `unit-tests-of-router-sql` the same for the rings unit and actor.

include(doctest)

# Simulations use whole cores for minutes; what waits for real time beside them goes first.
set(TROUPE_LAST nice -n 10)

set(TROUPE_TIMEOUT_tidy 1200)
set(TROUPE_TIMEOUT_unit 60)
set(TROUPE_TIMEOUT_actor 120)
set(TROUPE_TIMEOUT_simulation 1200)
set(TROUPE_TIMEOUT_integration 600)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread") # That build runs many times slower.
  set(TROUPE_TIMEOUT_unit 1200)
  set(TROUPE_TIMEOUT_actor 1200)
endif()

# The share of the processor that a case needs, in quarters of a core. ctest runs with four
# jobs for each core.
set(TROUPE_WEIGHT_tidy 3)
set(TROUPE_WEIGHT_unit 2)
set(TROUPE_WEIGHT_actor 2)
set(TROUPE_WEIGHT_simulation 3)
set(TROUPE_WEIGHT_integration 2)

# Most test programs contain much of the project, and symbols are two thirds of each.
option(TROUPE_TEST_SYMBOLS "Keep the symbols of test programs in a release build" OFF)
if(NOT (TROUPE_TEST_SYMBOLS OR CMAKE_BUILD_TYPE STREQUAL "Debug"
        OR CMAKE_CXX_FLAGS MATCHES "-fsanitize"))
  set(TROUPE_TEST_LINK LINKER:--strip-all)
endif()

add_library(troupe_test_warnings INTERFACE)
target_compile_options(troupe_test_warnings INTERFACE
  $<TARGET_PROPERTY:troupe_warnings,INTERFACE_COMPILE_OPTIONS> -Wno-missing-braces
  # In a batch, each local variable would shadow the constants of the other files.
  $<$<BOOL:${TROUPE_BATCHES}>:-Wno-shadow>)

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
function(troupe_test_labels RESULT RING FOLDERS NEEDS)
  if(NOT DEFINED TROUPE_TIMEOUT_${RING})
    message(FATAL_ERROR "there is no ring of tests '${RING}'")
  endif()
  if(NOT FOLDERS)
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
      BASE_DIRECTORY "${PROJECT_SOURCE_DIR}/tests" OUTPUT_VARIABLE FOLDERS)
  endif()
  set(labels ${RING})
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
        if(RING MATCHES "^(unit|actor)$")
          add_dependencies(unit-tests-of-${name} ${NEEDS})
        endif()
        cmake_path(GET folder PARENT_PATH folder)
      endwhile()
    endforeach()
  endforeach()
  set(${RESULT} ${labels} PARENT_SCOPE)
endfunction()

# troupe_label_test(TEST RING unit [FOLDERS router/sql ...] [NEEDS target ...]), for a test of
# add_test(). It gets the time limit and the weight of its ring, unless it has its own.
function(troupe_label_test TEST)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "RING" "FOLDERS;NEEDS")
  troupe_test_labels(labels "${arg_RING}" "${arg_FOLDERS}" "${arg_NEEDS}")
  set_property(TEST "${TEST}" PROPERTY LABELS ${labels})
  get_property(has_limit TEST "${TEST}" PROPERTY TIMEOUT SET)
  if(NOT has_limit)
    set_property(TEST "${TEST}" PROPERTY TIMEOUT ${TROUPE_TIMEOUT_${arg_RING}})
  endif()
  get_property(has_weight TEST "${TEST}" PROPERTY PROCESSORS SET)
  if(NOT has_weight)
    set_property(TEST "${TEST}" PROPERTY PROCESSORS ${TROUPE_WEIGHT_${arg_RING}})
  endif()
endfunction()

# troupe_test_tool(NAME SOURCES a.cpp ... DEPS ...): a program in tests-bin that a test runs.
function(troupe_test_tool NAME)
  troupe_executable(${NAME} ${ARGN})
  target_link_options(${NAME} PRIVATE ${TROUPE_TEST_LINK})
  set_target_properties(${NAME} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests-bin")
endfunction()

# troupe_test(RING unit [NAME x] [FOLDERS ...] [ALONE REGEX] SOURCES a_test.cpp ... DEPS troupe::x ...)
#
# Adds one test program, by default named after folder and ring: storage_log_unit. Each of its
# TEST_CASEs is a ctest case. Tests run in the build directory, so that bin/troupe is the
# program under test. Nothing runs beside the cases that match ALONE: they measure time.
#
# The cases are not optimised, and what they test is compiled as it is shipped. Only
# simulations compute so long in their own code that they need -O1.
function(troupe_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME;RING;ALONE" "FOLDERS;SOURCES;DEPS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR "troupe_test: SOURCES missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT arg_NAME)
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
      BASE_DIRECTORY "${PROJECT_SOURCE_DIR}/tests" OUTPUT_VARIABLE folder)
    string(REPLACE "/" "_" arg_NAME "${folder}_${arg_RING}")
  endif()

  add_executable(${arg_NAME})
  if(arg_RING STREQUAL "simulation")
    troupe_sources(${arg_NAME} 1 ${arg_SOURCES})
    troupe_libraries_of(libraries ${arg_DEPS})
    troupe_optimised_objects(objects ${libraries})
    target_sources(${arg_NAME} PRIVATE ${objects})
  else()
    troupe_sources(${arg_NAME} 0 ${arg_SOURCES})
  endif()
  target_link_libraries(${arg_NAME} PRIVATE troupe_test_main ${arg_DEPS} troupe_test_warnings
    $<TARGET_NAME_IF_EXISTS:troupe_thread_sanitizer>)
  target_link_options(${arg_NAME} PRIVATE ${TROUPE_TEST_LINK})
  set_target_properties(${arg_NAME} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests-bin")

  # A case that was renamed after discovery would run nothing and pass: "+0 " fails it.
  doctest_discover_tests(${arg_NAME}
    WORKING_DIRECTORY "${PROJECT_BINARY_DIR}"
    TEST_LIST ${arg_NAME}_cases
    PROPERTIES
      TIMEOUT ${TROUPE_TIMEOUT_${arg_RING}}
      PROCESSORS ${TROUPE_WEIGHT_${arg_RING}}
      FAIL_REGULAR_EXPRESSION "test cases: +0 [|]")
  # The discovery cannot pass a list on.
  troupe_test_labels(labels "${arg_RING}" "${arg_FOLDERS}" ${arg_NAME})
  set(script "${CMAKE_CURRENT_BINARY_DIR}/${arg_NAME}_labels.cmake")
  file(CONFIGURE OUTPUT "${script}" @ONLY CONTENT [[
if(@arg_NAME@_cases)
  set_tests_properties(${@arg_NAME@_cases} PROPERTIES LABELS "@labels@")
  foreach(case IN LISTS @arg_NAME@_cases)
    if(NOT "@arg_ALONE@" STREQUAL "" AND case MATCHES "@arg_ALONE@")
      set_tests_properties("${case}" PROPERTIES RUN_SERIAL ON)
    endif()
  endforeach()
endif()
]])
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${script}")
endfunction()

# troupe_fuzzer(NAME.cpp SOURCES...): random input for the parsers in these sources,
# which it compiles again, with sanitizers. NAME [SECONDS [SEED]] runs for longer.
function(troupe_fuzzer MAIN)
  if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread") # It excludes the address sanitizer.
    return()
  endif()
  get_filename_component(NAME ${MAIN} NAME_WE)
  list(TRANSFORM ARGN PREPEND "${PROJECT_SOURCE_DIR}/")
  add_executable(${NAME})
  set(TROUPE_PRECOMPILED "") # It was made without sanitizers.
  set(TROUPE_BROKEN_SOURCES "")
  troupe_sources(${NAME} 1 ${MAIN} ${ARGN})
  target_link_libraries(${NAME} PRIVATE
    troupe::actors_base Boost::headers OpenSSL::SSL troupe_warnings)
  target_compile_options(${NAME} PRIVATE -fsanitize=address,undefined -fno-sanitize-recover=all)
  # A source of actors/base is in its library, too. The copy with sanitizers comes first.
  target_link_options(${NAME} PRIVATE
    -fsanitize=address,undefined LINKER:--allow-multiple-definition)
  set_target_properties(${NAME} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests-bin")
  add_test(NAME "${NAME}: random input is read in one way" COMMAND ${NAME} 3)
  troupe_label_test("${NAME}: random input is read in one way" RING unit NEEDS ${NAME})
endfunction()
