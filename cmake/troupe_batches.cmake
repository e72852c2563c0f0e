# How sources are compiled: in batches, with a precompiled header, and only as far optimised as
# their job needs. docs/performance.md has what each of these saves.

option(TROUPE_BATCHES "Compile the sources of a folder together; most of a source's time goes to headers" ON)
set(TROUPE_BATCH_SIZE 32)

# No fused multiply-add, so that a seed gives the same simulation with each compiler.
add_compile_options(-ffp-contract=off -pthread)

include(hardening)
add_compile_options(${TROUPE_HARDENING_COMPILE})
add_link_options(${TROUPE_HARDENING_LINK})

# Paths in the code, as in __FILE__, count from the root. So all checkouts have equal objects.
# ccache hands the compiler paths that begin in the build directory.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=" -ffile-prefix-map=../=)

# What a mutant breaks (tests/mutants) is compiled alone, so that a mutant costs one object.
set(patches "")
if(PROJECT_IS_TOP_LEVEL)
  file(GLOB patches CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/tests/mutants/*.patch")
endif()
foreach(patch IN LISTS patches)
  file(STRINGS "${patch}" line REGEX "^\\+\\+\\+ b/")
  string(REGEX REPLACE "^\\+\\+\\+ b/" "" source "${line}")
  list(APPEND TROUPE_BROKEN_SOURCES "${source}")
endforeach()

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
  foreach(level IN ITEMS 0 2)
    set(output "${TROUPE_PRECOMPILED}-${level}.pch")
    set(compile "${CMAKE_CXX_COMPILER}" ${flags} -O${level} -std=c++20
      -ffp-contract=off -pthread ${TROUPE_HARDENING_COMPILE} -I "${PROJECT_SOURCE_DIR}"
      -isystem "${TROUPE_GENERATED_DIR}" -x c++-header "${header}")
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
  set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -O${LEVEL})
  if(TROUPE_PRECOMPILED)
    if(LEVEL EQUAL 1)
      set(LEVEL 2)
    endif()
    set(header "${TROUPE_PRECOMPILED}-${LEVEL}.pch")
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -include-pch "${header}")
    set_property(SOURCE ${ARGN} APPEND PROPERTY OBJECT_DEPENDS "${header}")
    add_dependencies(${TARGET} precompiled_${LEVEL})
  endif()
endfunction()

# troupe_sources(TARGET LEVEL SOURCE...): adds sources that are compiled in batches. A batch
# includes them by their paths from the root, so it is the same file in each checkout.
function(troupe_sources TARGET LEVEL)
  set(lines "")
  foreach(source IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH source NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
    if(TROUPE_BATCHES AND NOT path IN_LIST TROUPE_BROKEN_SOURCES)
      list(APPEND lines "#include \"${path}\"\n")
    else()
      troupe_compile(${TARGET} ${LEVEL} "${source}")
    endif()
  endforeach()
  list(LENGTH lines count)
  set(first 0)
  while(first LESS count)
    list(SUBLIST lines ${first} ${TROUPE_BATCH_SIZE} batch)
    list(JOIN batch "" text)
    set(file "${CMAKE_CURRENT_BINARY_DIR}/Unity/unity_${TARGET}_O${LEVEL}_${first}.cxx")
    file(CONFIGURE OUTPUT "${file}" CONTENT "${text}" @ONLY)
    troupe_compile(${TARGET} ${LEVEL} "${file}")
    math(EXPR first "${first} + ${TROUPE_BATCH_SIZE}")
  endwhile()
endfunction()
