troupe_library(NAME apps_base
  SOURCES
    connection.cpp
    connection_actor.cpp
  COLD
    key_command.cpp
  ALONE build_words.cpp
  DEPS troupe::cluster_tcp troupe::cluster_membership)

# The commit is looked up at each build, and compiled into one object.
set(build_commit "${TROUPE_GENERATED_DIR}/apps/build_commit.hpp")
add_custom_target(troupe_build_commit
  COMMAND "${CMAKE_COMMAND}" -D "SOURCE_DIR=${PROJECT_SOURCE_DIR}"
    -D "OUTPUT=${build_commit}" -P "${PROJECT_SOURCE_DIR}/cmake/build_commit.cmake"
  BYPRODUCTS "${build_commit}"
  COMMENT "Looking up the commit"
  VERBATIM)
add_dependencies(${TROUPE_LIBRARY} troupe_build_commit)
if(PROJECT_IS_TOP_LEVEL)
  add_dependencies(protos troupe_build_commit)
endif()
set_source_files_properties(build_words.cpp TARGET_DIRECTORY ${TROUPE_LIBRARY} PROPERTIES
  COMPILE_DEFINITIONS TROUPE_VERSION="${PROJECT_VERSION}"
  INCLUDE_DIRECTORIES "${TROUPE_GENERATED_DIR}")
