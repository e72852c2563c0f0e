# troupe_library(NAME x [LEVEL 1] [SOURCES a.cpp x.proto ...] [COLD ...] [ALONE ...] [DEPS ...])
#
# Adds the library troupe_x, alias troupe::x. Headers are included from the source root
# ("x/a.hpp"), generated ones from the same path ("x/x.pb.h").
#
# SOURCES are compiled with -O2, or with -O1 if LEVEL says that no client waits for them. COLD is
# for code that runs when a node starts or a person asks. It is not optimised, which takes half
# the time. ALONE is for sources that need an object of their own.

set(TROUPE_GENERATED_DIR "${PROJECT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${TROUPE_GENERATED_DIR}")

include(troupe_batches)

add_library(troupe_warnings INTERFACE)
if(PROJECT_IS_TOP_LEVEL) # The compiler of an app may know more warnings.
  target_compile_options(troupe_warnings INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # The first two are no part of these groups in g++. And libstdc++ 12 calls a function that it
  # has deprecated itself, in std::stable_sort.
  target_compile_options(troupe_warnings INTERFACE
    -Wno-sign-conversion -Wno-missing-designated-field-initializers -Wno-deprecated-declarations)
else()
  # A batch includes sources, whose own types look to the compiler as if they were a header's.
  # And g++ 12 takes some variants for uninitialized when it inlines.
  target_compile_options(troupe_warnings INTERFACE
    -Wno-subobject-linkage -Wno-maybe-uninitialized)
endif()

# All generated headers, for checks that compile single files.
if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(protos)
endif()

# Adds the classes of a .proto file to the target, and to those that link to it.
function(troupe_proto TARGET LEVEL PROTO)
  cmake_path(ABSOLUTE_PATH PROTO OUTPUT_VARIABLE path)
  cmake_path(RELATIVE_PATH path BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
  cmake_path(REMOVE_EXTENSION path OUTPUT_VARIABLE stem)
  set(stem "${TROUPE_GENERATED_DIR}/${stem}")
  add_custom_command(
    OUTPUT "${stem}.pb.cc" "${stem}.pb.h"
    COMMAND protobuf::protoc "--cpp_out=${TROUPE_GENERATED_DIR}"
      "--dependency_out=${stem}.d" -I "${PROJECT_SOURCE_DIR}" "${path}"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    DEPENDS "${PROJECT_SOURCE_DIR}/${path}"
    DEPFILE "${stem}.d"
    COMMENT "Generating ${path}"
    VERBATIM)
  # Without a target of its own, the command would wait until all libraries below are built.
  if(PROJECT_IS_TOP_LEVEL)
    string(MAKE_C_IDENTIFIER "${path}" name)
    add_custom_target(${name} DEPENDS "${stem}.pb.h")
    add_dependencies(protos ${name})
  endif()
  troupe_compile(${TARGET} ${LEVEL} "${stem}.pb.cc")
  # Our warnings are not meant for Protobuf's code.
  set_property(SOURCE "${stem}.pb.cc" APPEND PROPERTY COMPILE_OPTIONS -w)
  target_link_libraries(${TARGET} PUBLIC protobuf::libprotobuf)
endfunction()

# Adds a static library that sees the source root and the generated headers.
function(troupe_archive TARGET)
  add_library(${TARGET} STATIC)
  target_include_directories(${TARGET} PUBLIC "${PROJECT_SOURCE_DIR}")
  target_include_directories(${TARGET} SYSTEM PUBLIC "${TROUPE_GENERATED_DIR}")
endfunction()

# troupe_protos(TARGET x.proto ...): a library of nothing else.
function(troupe_protos TARGET)
  troupe_archive(${TARGET})
  troupe_library_sources(${TARGET} 2 ${ARGN})
endfunction()

function(troupe_library_sources TARGET LEVEL)
  set(protos ${ARGN})
  list(FILTER protos INCLUDE REGEX "\\.proto$")
  foreach(proto IN LISTS protos)
    troupe_proto(${TARGET} ${LEVEL} ${proto})
  endforeach()
  list(FILTER ARGN EXCLUDE REGEX "\\.proto$")
  troupe_sources(${TARGET} ${LEVEL} ${ARGN})
endfunction()

function(troupe_library)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME;LEVEL" "SOURCES;PROTOS;COLD;ALONE;DEPS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_NAME)
    message(FATAL_ERROR "troupe_library: NAME missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT arg_LEVEL)
    set(arg_LEVEL 2)
  endif()
  set(target troupe_${arg_NAME})
  if(NOT (arg_SOURCES OR arg_PROTOS OR arg_COLD OR arg_ALONE)) # The folder has only headers.
    add_library(${target} INTERFACE)
    add_library(troupe::${arg_NAME} ALIAS ${target})
    target_include_directories(${target} INTERFACE "${PROJECT_SOURCE_DIR}")
    target_link_libraries(${target} INTERFACE ${arg_DEPS})
    return()
  endif()
  troupe_archive(${target})
  add_library(troupe::${arg_NAME} ALIAS ${target})
  troupe_library_sources(${target} ${arg_LEVEL} ${arg_SOURCES} ${arg_PROTOS})
  troupe_library_sources(${target} 0 ${arg_COLD})
  if(arg_ALONE)
    troupe_compile(${target} 0 ${arg_ALONE})
  endif()
  target_link_libraries(${target} PUBLIC ${arg_DEPS} PRIVATE troupe_warnings)
  set_property(GLOBAL APPEND PROPERTY TROUPE_ARCHIVES ${target})
  troupe_libraries_of(below ${arg_DEPS})
  set_property(TARGET ${target} PROPERTY TROUPE_LIBRARIES ${below} ${target})
endfunction()

# Sets RESULT to our libraries among DEPS and below them, lowest first.
function(troupe_libraries_of RESULT)
  set(result "")
  foreach(dependency IN LISTS ARGN)
    if(dependency MATCHES "^troupe::")
      get_property(libraries TARGET ${dependency} PROPERTY TROUPE_LIBRARIES)
      list(APPEND result ${libraries})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES result)
  set(${RESULT} ${result} PARENT_SCOPE)
endfunction()

# troupe_objects(RESULT LIBRARY LEVEL): sets RESULT to its objects that have -O<LEVEL>.
function(troupe_objects RESULT LIBRARY LEVEL)
  get_property(names TARGET ${LIBRARY} PROPERTY TROUPE_FILES_O${LEVEL})
  set(${RESULT} "" PARENT_SCOPE)
  if(names)
    list(TRANSFORM names REPLACE ".*/" "")
    list(TRANSFORM names REPLACE "[.]" "[.]")
    list(JOIN names "|" names)
    set(${RESULT} "$<FILTER:$<TARGET_OBJECTS:${LIBRARY}>,INCLUDE,/(${names})[.]o$>" PARENT_SCOPE)
  endif()
endfunction()

# Sets RESULT to the optimised objects of these libraries.
#
# Many objects have a copy of the same template, and the linker takes the first one. So these
# objects must come before all others, or hot code would call copies that are not optimised.
function(troupe_optimised_objects RESULT)
  set(result "")
  foreach(level IN ITEMS 2 1)
    foreach(library IN LISTS ARGN)
      troupe_objects(objects ${library} ${level})
      list(APPEND result ${objects})
    endforeach()
  endforeach()
  set(${RESULT} ${result} PARENT_SCOPE)
endfunction()

# troupe_executable(NAME SOURCES main.cpp ... [DEPS troupe::x ...])
#
# Adds a program that is linked as those are that we ship.
function(troupe_executable NAME)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;DEPS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR "${NAME}: SOURCES missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  add_executable(${NAME})
  troupe_sources(${NAME} 2 ${arg_SOURCES})
  troupe_libraries_of(libraries ${arg_DEPS})
  troupe_optimised_objects(objects ${libraries})
  target_sources(${NAME} PRIVATE ${objects})
  target_include_directories(${NAME} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${NAME} PRIVATE ${arg_DEPS} troupe_warnings)
  if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    target_link_libraries(${NAME} PRIVATE mimalloc) # Replaces malloc.
  else()
    target_link_libraries(${NAME} PRIVATE $<TARGET_NAME_IF_EXISTS:troupe_thread_sanitizer>)
  endif()
endfunction()

# All programs, and nothing else: what `make build` makes.
if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(programs)
endif()

# troupe_program(NAME troupe SOURCES main.cpp [DEPS troupe::entry ...])
#
# Adds the program build/bin/NAME.
function(troupe_program)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME" "")
  if(NOT arg_NAME)
    message(FATAL_ERROR "troupe_program: NAME missing")
  endif()
  troupe_executable(${arg_NAME} ${arg_UNPARSED_ARGUMENTS})
  add_dependencies(programs ${arg_NAME})
endfunction()
