# troupe_app(NAME SOURCES main.cpp ... [PROTOS hello.proto ...] [TESTS hello_test.cpp ...])
#
# Adds the program NAME, whose services run on troupe. For each .proto file, the header
# "hello.troupe.h" has a base class and a client for each service in it.
#
# TESTS become the program NAME_test, which ctest runs. It contains the sources of the app, so
# that a troupe::test_cluster (troupe/test.hpp) can run its services.
set(TROUPE_TEST_MAIN "${CMAKE_CURRENT_LIST_DIR}/test_main.cpp")

# The folder with troupe/options.proto: in the installed package, or in the source tree.
cmake_path(ABSOLUTE_PATH CMAKE_CURRENT_LIST_DIR NORMALIZE OUTPUT_VARIABLE TROUPE_PROTO_DIR)
if(EXISTS "${TROUPE_PROTO_DIR}/../apps/kit/include")
  set(TROUPE_PROTO_DIR "${TROUPE_PROTO_DIR}/../apps/kit/include")
  set(TROUPE_TEST_MAIN "${CMAKE_CURRENT_LIST_DIR}/../apps/kit/test_main.cpp")
else()
  set(TROUPE_PROTO_DIR "${TROUPE_PROTO_DIR}/../../../include")
endif()

function(troupe_app NAME)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;PROTOS;TESTS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR
      "troupe_app(${NAME}): SOURCES missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  set(libraries troupe::kit)
  if(arg_PROTOS)
    # Compiled once for the program and its tests.
    add_library(${NAME}_protos OBJECT)
    target_compile_features(${NAME}_protos PRIVATE cxx_std_20)
    target_link_libraries(${NAME}_protos PUBLIC troupe::kit)
    troupe_generate(${NAME}_protos ${arg_PROTOS})
    list(PREPEND libraries ${NAME}_protos)
  endif()
  add_executable(${NAME} ${arg_SOURCES})
  target_compile_features(${NAME} PRIVATE cxx_std_20)
  target_link_libraries(${NAME} PRIVATE ${libraries})
  if(arg_TESTS)
    # Its own main function is that of the tests.
    add_library(${NAME}_tested OBJECT ${arg_SOURCES})
    target_compile_features(${NAME}_tested PRIVATE cxx_std_20)
    target_compile_definitions(${NAME}_tested PRIVATE main=troupe_app_main)
    target_link_libraries(${NAME}_tested PRIVATE ${libraries})
    add_executable(${NAME}_test ${arg_TESTS} "${TROUPE_TEST_MAIN}")
    target_compile_features(${NAME}_test PRIVATE cxx_std_20)
    target_link_libraries(${NAME}_test PRIVATE ${NAME}_tested ${libraries})
    add_test(NAME ${NAME}_test COMMAND ${NAME}_test)
  endif()
endfunction()

# troupe_generate(TARGET hello.proto ...): adds the classes for these files to the target, and
# to those that link to it.
function(troupe_generate TARGET)
  set(generated_dir "${CMAKE_CURRENT_BINARY_DIR}/${TARGET}_generated")
  file(MAKE_DIRECTORY "${generated_dir}")
  foreach(proto IN LISTS ARGN)
    cmake_path(REMOVE_EXTENSION proto OUTPUT_VARIABLE stem)
    set(outputs "")
    foreach(ending IN ITEMS pb.cc pb.h troupe.cc troupe.h)
      list(APPEND outputs "${generated_dir}/${stem}.${ending}")
    endforeach()
    add_custom_command(
      OUTPUT ${outputs}
      COMMAND protobuf::protoc "--plugin=protoc-gen-troupe=$<TARGET_FILE:troupe::generator>"
        "--cpp_out=${generated_dir}" "--troupe_out=${generated_dir}" -I .
        -I "${TROUPE_PROTO_DIR}" "${proto}"
      WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
      DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/${proto}" troupe::generator
      COMMENT "Generating the classes of ${proto}"
      VERBATIM)
    # The warnings of the program are not meant for Protobuf's code.
    set_source_files_properties(${outputs} PROPERTIES
      SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -w)
    if(COMMAND troupe_compile) # In the source tree of troupe.
      troupe_compile(${TARGET} 1 ${outputs})
    else()
      target_sources(${TARGET} PRIVATE ${outputs})
    endif()
  endforeach()
  target_include_directories(${TARGET} SYSTEM PUBLIC "${generated_dir}")
endfunction()
