# troupe_script_test(NAME WEIGHT|ALONE SECONDS [LONG] FOLDERS folder... [NEEDS target...])
#
# The cases of NAME.py, which run bin/troupe as processes. Scripts run side by side: each case
# has its own folder and ports (lib/local_cluster.py).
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

# troupe_script_case(NAME CASE SECONDS): `make test` runs this case of a long script, so that it
# runs each feature with real processes.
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

# troupe_script_form(NAME WEIGHT|ALONE SECONDS [VARIABLE=value]): the script's long form, with
# LONG=1. A second form of the same script names a variable of its own instead.
function(troupe_script_form NAME WEIGHT SECONDS)
  set(variable ${ARGN})
  if(NOT variable)
    set(variable LONG=1)
  endif()
  set(test "integration: ${NAME} ${variable}")
  troupe_script_run("${test}" ${NAME} ${WEIGHT} ${SECONDS})
  set_property(TEST "${test}" APPEND PROPERTY ENVIRONMENT ${variable})
  troupe_label_test("${test}" RING integration FULL ${${NAME}_facts})
endfunction()

# Adds TEST, which runs NAME.py with the further arguments.
function(troupe_script_run TEST NAME WEIGHT SECONDS)
  add_test(NAME "${TEST}"
    COMMAND "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/run"
      "${CMAKE_CURRENT_SOURCE_DIR}/${NAME}.py" ${ARGN}
    WORKING_DIRECTORY "${PROJECT_BINARY_DIR}")
  # The limit is for a script that hangs. Beside others on a slow machine, one takes thrice as long.
  math(EXPR limit "${TROUPE_TIMEOUT_integration} + 3 * ${SECONDS}")
  set_tests_properties("${TEST}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT ${limit})
  if(WEIGHT STREQUAL "ALONE")
    # At the end, when the checks that CI runs beside the tests are done, too.
    set_tests_properties("${TEST}" PROPERTIES RUN_SERIAL ON COST 1)
  else()
    math(EXPR cost "${WEIGHT} * ${SECONDS}")
    set_tests_properties("${TEST}" PROPERTIES PROCESSORS ${WEIGHT} COST ${cost})
  endif()
endfunction()

# troupe_script_sanitize(NAME...): the sanitizers run these scripts, for traffic at every port.
function(troupe_script_sanitize)
  foreach(name IN LISTS ARGN)
    troupe_sanitize("integration: ${name}")
    if(TROUPE_SANITIZED)
      set_property(TEST "integration: ${name}" PROPERTY PROCESSORS 8)
      set_property(TEST "integration: ${name}" APPEND PROPERTY ENVIRONMENT SANITIZED=yes)
    endif()
  endforeach()
endfunction()

if(TARGET tomcat_sessions) # Without it, the script says what is missing.
  set(session_manager tomcat_sessions)
endif()

foreach(folder IN ITEMS programs access address apps backups calls cluster entities faults flows
    front grpc jobs lib manual monitor node recovery redis releases sdk sessions sql storage tracing
    zookeeper)
  add_subdirectory(${folder})
endforeach()
