# How sources are compiled: in batches, with a precompiled header, and only as far optimised as
# their job needs. docs/internals/decisions/0018-build.md gives the reasons.

option(TROUPE_BATCHES "Compile sources together; most of a source's time goes to headers" ON)
set(TROUPE_FEATURE "" CACHE STRING
  "Without TROUPE_BATCHES: the one folder whose sources are compiled alone; empty for all")
set(TROUPE_BATCH_SOURCES_MAX 64)

# No fused multiply-add, so that a seed gives the same simulation with each compiler.
add_compile_options(-ffp-contract=off -pthread ${TROUPE_PROCESSOR_FLAGS})

include(hardening)
add_compile_options(${TROUPE_HARDENING_COMPILE})
add_link_options(${TROUPE_HARDENING_LINK})

# Paths in the code, as in __FILE__, count from the root. So all checkouts have equal objects.
# ccache hands the compiler paths that begin in the build directory.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=" -ffile-prefix-map=../=)

# It must come before all headers of CAF.
set(TROUPE_FIRST_HEADER "${PROJECT_SOURCE_DIR}/actors/engine/lean_messages.hpp")

# Only clang gains enough from a precompiled header. It needs one for optimised code and one for
# the rest. CMake's own support has one for each target, with paths that defeat ccache.
# It must be made with the flags of the sources, which the project of an app may add to.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(TROUPE_PRECOMPILED "${PROJECT_BINARY_DIR}/precompiled")
  set(header "${PROJECT_SOURCE_DIR}/cmake/precompiled.hpp")
  if(NOT TROUPE_BATCHES)
    # At the desk, a changed header shall compile only what includes it.
    set(header "${PROJECT_SOURCE_DIR}/cmake/precompiled_base.hpp")
  endif()
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  list(APPEND flags ${TROUPE_PROCESSOR_FLAGS})
  if(CMAKE_CXX_COMPILER_TARGET)
    list(APPEND flags "--target=${CMAKE_CXX_COMPILER_TARGET}")
  endif()
  if(CMAKE_SYSROOT)
    list(APPEND flags "--sysroot=${CMAKE_SYSROOT}")
  endif()
  foreach(level IN ITEMS 0 2)
    set(output "${TROUPE_PRECOMPILED}-${level}.pch")
    set(compile "${CMAKE_CXX_COMPILER}" ${flags} -O${level} ${CMAKE_CXX23_STANDARD_COMPILE_OPTION}
      -ffp-contract=off -pthread ${TROUPE_HARDENING_COMPILE} -I "${PROJECT_SOURCE_DIR}"
      -isystem "${TROUPE_GENERATED_DIR}" -DFMT_SHARED -include "${TROUPE_FIRST_HEADER}"
      -x c++-header "${header}")
    # The file has absolute paths. ccache looks at the checksum beside it instead, which is that
    # of the preprocessed text without the checkout's path.
    add_custom_command(OUTPUT "${output}" "${output}.sum"
      COMMAND ${TROUPE_COMPILER_ENVIRONMENT} ${compile} -fpch-instantiate-templates
        -Xclang -fno-pch-timestamp -MD -MF "${output}.d" -o "${output}"
      COMMAND ${compile} -E | sed "s|${PROJECT_SOURCE_DIR}/||g" | sha256sum > "${output}.sum"
      DEPFILE "${output}.d"
      COMMENT "Precompiling headers for -O${level}"
      VERBATIM)
    add_custom_target(precompiled_${level} DEPENDS "${output}")
  endforeach()
endif()

# troupe_compile(TARGET LEVEL FILE...): adds files that are compiled alone, with -O<LEVEL>.
function(troupe_compile TARGET LEVEL)
  set_property(TARGET ${TARGET} APPEND PROPERTY TROUPE_FILES_O${LEVEL} ${ARGN})
  if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "Debug")
    set(LEVEL 0)
  endif()
  target_sources(${TARGET} PRIVATE ${ARGN})
  set(files SOURCE ${ARGN} TARGET_DIRECTORY ${TARGET} APPEND PROPERTY)
  set_property(${files} COMPILE_OPTIONS -O${LEVEL})
  if(TROUPE_PRECOMPILED)
    if(LEVEL EQUAL 1)
      set(LEVEL 2)
    endif()
    set(header "${TROUPE_PRECOMPILED}-${LEVEL}.pch")
    set_property(${files} COMPILE_OPTIONS -include-pch "${header}")
    set_property(${files} OBJECT_DEPENDS "${header}")
    add_dependencies(${TARGET} precompiled_${LEVEL})
  else()
    set_property(${files} COMPILE_OPTIONS -include "${TROUPE_FIRST_HEADER}")
  endif()
endfunction()

# troupe_batch(TARGET LEVEL NAME TEXT): adds a file that includes sources.
function(troupe_batch TARGET LEVEL NAME TEXT)
  set(file "${CMAKE_CURRENT_BINARY_DIR}/Unity/unity_${NAME}.cxx")
  file(CONFIGURE OUTPUT "${file}" CONTENT "@TEXT@" @ONLY)
  troupe_compile(${TARGET} ${LEVEL} "${file}")
  if(NOT TROUPE_BATCHES) # Otherwise troupe_warnings has it.
    set_property(SOURCE "${file}" TARGET_DIRECTORY ${TARGET} APPEND PROPERTY
      COMPILE_OPTIONS -Wno-shadow)
  endif()
endfunction()

# Sets RESULT to the text by which a batch includes each of these files. It names them by their
# paths from the root, so it is the same in each checkout.
function(troupe_includes RESULT)
  set(result "")
  foreach(source IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
    if(source MATCHES "^(.*)[.]proto$")
      # The code of each .proto file has two static variables of the same names.
      set(stem "${CMAKE_MATCH_1}")
      string(MAKE_C_IDENTIFIER "${stem}" name)
      list(APPEND result "#include <${stem}.pb.h>
#define schemas schemas_of_${name}
#define file_default_instances default_instances_of_${name}
#include <${stem}.pb.cc>
#undef schemas
#undef file_default_instances\n")
    else()
      list(APPEND result "#include \"${source}\"\n")
    endif()
  endforeach()
  set(${RESULT} "${result}" PARENT_SCOPE)
endfunction()

# troupe_sources(TARGET LEVEL FILE...): adds sources, and the code of .proto files, in as few
# batches as possible.
function(troupe_sources TARGET LEVEL)
  list(LENGTH ARGN count)
  if(count EQUAL 0)
    return()
  endif()
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY "${PROJECT_SOURCE_DIR}"
    OUTPUT_VARIABLE folder)
  if(NOT TROUPE_BATCHES AND
     (NOT TROUPE_FEATURE OR folder MATCHES "^(tests/)?${TROUPE_FEATURE}(/|$)"))
    foreach(source IN LISTS ARGN)
      cmake_path(ABSOLUTE_PATH source NORMALIZE)
      if(source MATCHES "[.]proto$")
        troupe_includes(text "${source}")
        cmake_path(GET source STEM name)
        troupe_batch(${TARGET} ${LEVEL} ${name}_proto "${text}")
      else()
        troupe_compile(${TARGET} ${LEVEL} "${source}")
      endif()
    endforeach()
    return()
  endif()
  troupe_includes(texts ${ARGN})
  math(EXPR batches "(${count} - 1) / ${TROUPE_BATCH_SOURCES_MAX} + 1")
  math(EXPR size "(${count} - 1) / ${batches} + 1")
  foreach(number RANGE 1 ${batches})
    math(EXPR first "(${number} - 1) * ${size}")
    list(SUBLIST texts ${first} ${size} batch)
    list(JOIN batch "" text)
    troupe_batch(${TARGET} ${LEVEL} ${TARGET}_O${LEVEL}_${number} "${text}")
  endforeach()
endfunction()
