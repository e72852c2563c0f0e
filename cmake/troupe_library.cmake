# troupe_library(NAME x [LEVEL 1] [SOURCES a.cpp x.proto ...] [COLD ...] [ALONE ...] [DEPS ...])
#
# Adds the library troupe::x. Headers are included from the source root ("x/a.hpp"), generated
# ones from the same path ("x/x.pb.h").
#
# SOURCES are compiled with -O2, or with -O1 if LEVEL says that no client waits for them. COLD is
# for code that runs when a node starts or a person asks. It is not optimised, which takes half
# the time. ALONE is for sources that need an object of their own.
#
# With batches, all folders of a group (cmake/folders.txt) share one target, which is named after
# the first. The function sets TROUPE_LIBRARY to the folder's target.

set(TROUPE_GENERATED_DIR "${PROJECT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${TROUPE_GENERATED_DIR}")

include(troupe_batches)

# Other compilers and libraries know other warnings, which must not stop a user's build.
execute_process(COMMAND "${PROJECT_SOURCE_DIR}/tools/is_reference_system.sh"
  RESULT_VARIABLE TROUPE_IS_OTHER_SYSTEM)
if(NOT DEFINED TROUPE_WERROR AND NOT TROUPE_IS_OTHER_SYSTEM
   AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(Clang 19|GNU 12|GNU 16)[.]")
  set(TROUPE_WERROR ON)
endif()

add_library(troupe_warnings INTERFACE)
if(PROJECT_IS_TOP_LEVEL) # The compiler of an app may know more warnings.
  target_compile_options(troupe_warnings INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion $<$<BOOL:${TROUPE_WERROR}>:-Werror>)
endif()
if(TROUPE_BATCHES)
  # Each local variable would shadow the constants of the other files. g++ checks single files.
  target_compile_options(troupe_warnings INTERFACE -Wno-shadow)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # The first is no part of -Wconversion in g++. And libstdc++ 12 calls a function that it has
  # deprecated itself, in std::stable_sort.
  target_compile_options(troupe_warnings INTERFACE
    -Wno-sign-conversion -Wno-deprecated-declarations)
else()
  # A batch includes sources, whose own types look to the compiler as if they were a header's.
  # g++ 12 takes some variants for uninitialized when it inlines. And Debian's Abseil includes
  # <ciso646>, which has a #warning in libstdc++ 16.
  target_compile_options(troupe_warnings INTERFACE
    -Wno-subobject-linkage -Wno-maybe-uninitialized -Wno-cpp)
endif()

# All generated headers, for checks that compile single files.
if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(protos)
endif()

# troupe_generated(TARGET FILE...): the target's sources need these outputs of a custom command.
#
# Without a target of its own, the command would wait until all libraries below are built.
function(troupe_generated TARGET FIRST)
  cmake_path(RELATIVE_PATH FIRST BASE_DIRECTORY "${PROJECT_BINARY_DIR}" OUTPUT_VARIABLE name)
  string(MAKE_C_IDENTIFIER "troupe_${name}" name)
  add_custom_target(${name} DEPENDS "${FIRST}" ${ARGN})
  add_dependencies(${TARGET} ${name})
  if(PROJECT_IS_TOP_LEVEL)
    add_dependencies(protos ${name})
  endif()
endfunction()

# Generates the classes of a .proto file for the target, and for those that link to it.
function(troupe_proto TARGET PROTO)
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
  troupe_generated(${TARGET} "${stem}.pb.h")
  target_link_libraries(${TARGET} PUBLIC protobuf::libprotobuf)
endfunction()

# Adds a static library that sees the source root and the generated headers.
function(troupe_archive TARGET)
  add_library(${TARGET} STATIC)
  target_include_directories(${TARGET} PUBLIC "${PROJECT_SOURCE_DIR}")
  target_include_directories(${TARGET} SYSTEM PUBLIC "${TROUPE_GENERATED_DIR}")
endfunction()

# troupe_protos(TARGET x.proto ...): a library of nothing else, built only for its users.
function(troupe_protos TARGET)
  troupe_archive(${TARGET})
  set_property(TARGET ${TARGET} PROPERTY EXCLUDE_FROM_ALL ON)
  foreach(proto IN LISTS ARGN)
    troupe_proto(${TARGET} ${proto})
  endforeach()
  troupe_sources(${TARGET} 2 ${ARGN})
endfunction()

# Remembers files that are compiled when the group is complete.
function(troupe_collect TARGET LEVEL)
  foreach(file IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    if(file MATCHES "[.]proto$")
      troupe_proto(${TARGET} "${file}")
    endif()
    set_property(TARGET ${TARGET} APPEND PROPERTY TROUPE_COLLECTED_O${LEVEL} "${file}")
  endforeach()
endfunction()

function(troupe_library)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME;LEVEL" "SOURCES;COLD;ALONE;DEPS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_NAME)
    message(FATAL_ERROR "troupe_library: NAME missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  foreach(feature IN LISTS TROUPE_WITHOUT)
    list(FILTER arg_DEPS EXCLUDE REGEX "^troupe::(router|apps)_${feature}")
  endforeach()
  if(NOT arg_LEVEL)
    set(arg_LEVEL 2)
  endif()
  get_property(target GLOBAL PROPERTY TROUPE_OPEN_GROUP)
  if(NOT target)
    set(target troupe_${arg_NAME})
    if(NOT (arg_SOURCES OR arg_COLD OR arg_ALONE)) # The folder has only headers.
      add_library(${target} INTERFACE)
      add_library(troupe::${arg_NAME} ALIAS ${target})
      target_include_directories(${target} INTERFACE "${PROJECT_SOURCE_DIR}")
      target_link_libraries(${target} INTERFACE ${arg_DEPS})
      return()
    endif()
    troupe_archive(${target})
    target_link_libraries(${target} PRIVATE troupe_warnings)
    set_property(GLOBAL APPEND PROPERTY TROUPE_ARCHIVES ${target})
    set_property(GLOBAL PROPERTY TROUPE_OPEN_GROUP ${target})
  endif()
  add_library(troupe::${arg_NAME} ALIAS ${target})
  set(TROUPE_LIBRARY ${target} PARENT_SCOPE)

  foreach(dependency IN LISTS arg_DEPS)
    set(real "")
    if(TARGET ${dependency})
      get_property(real TARGET ${dependency} PROPERTY ALIASED_TARGET)
    endif()
    if(NOT real STREQUAL target)
      target_link_libraries(${target} PUBLIC ${dependency})
    endif()
  endforeach()
  troupe_libraries_of(below ${arg_DEPS})
  set_property(TARGET ${target} APPEND PROPERTY TROUPE_LIBRARIES ${below} ${target})

  troupe_collect(${target} ${arg_LEVEL} ${arg_SOURCES})
  troupe_collect(${target} 0 ${arg_COLD})
  if(arg_ALONE)
    troupe_compile(${target} 0 ${arg_ALONE})
  endif()
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY "${PROJECT_SOURCE_DIR}"
    OUTPUT_VARIABLE folder)
  if(folder IN_LIST TROUPE_ENDS_OF_GROUPS OR NOT TROUPE_BATCHES)
    foreach(level IN ITEMS 2 1 0)
      get_property(files TARGET ${target} PROPERTY TROUPE_COLLECTED_O${level})
      troupe_sources(${target} ${level} ${files})
    endforeach()
    set_property(GLOBAL PROPERTY TROUPE_OPEN_GROUP "")
  endif()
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
    # The loader searches the libraries in this order, and these define most of the symbols.
    target_link_options(${NAME} PRIVATE -lmimalloc -lcaf_core -lprotobuf -lstdc++ -lcrypto -lc)
  else()
    target_link_libraries(${NAME} PRIVATE $<TARGET_NAME_IF_EXISTS:troupe_sanitizers>)
  endif()
endfunction()

# All programs, and nothing else: what `make build` makes.
if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(programs)
endif()

# troupe_program(NAME troupe SOURCES main.cpp [DEPS troupe::entry ...])
#
# Adds the program build/bin/NAME, which is relocatable.
function(troupe_program)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME" "")
  if(NOT arg_NAME)
    message(FATAL_ERROR "troupe_program: NAME missing")
  endif()
  troupe_executable(${arg_NAME} ${arg_UNPARSED_ARGUMENTS})
  troupe_link_own_program(${arg_NAME})
  target_link_libraries(${arg_NAME} PRIVATE troupe_arc4random)
  add_dependencies(programs ${arg_NAME})
endfunction()
