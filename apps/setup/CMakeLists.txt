troupe_library(NAME apps_setup
  COLD
    config_plan.cpp
    init.cpp
    join.cpp
    machine.cpp
    own_address.cpp
    own_node.cpp
    own_seeds.cpp
    protos.cpp
    setup_files.cpp
    start.cpp
    token_input.cpp
  DEPS troupe::apps_local troupe::cluster_authority troupe::router_join)

# The files of `troupe protos` are compiled into the program.
foreach(proto IN ITEMS apps/kit/include/troupe/options.proto apps/kit/include/troupe/flow.proto
    apps/kit/include/troupe/http.proto router/grpc/entities/entity_code.proto)
  cmake_path(GET proto STEM name)
  set(header "${TROUPE_GENERATED_DIR}/apps/setup/${name}_proto.hpp")
  add_custom_command(
    OUTPUT "${header}"
    COMMAND "${CMAKE_COMMAND}" -D "INPUT=${PROJECT_SOURCE_DIR}/${proto}" -D "OUTPUT=${header}"
      -D NAME=${name}_proto -P "${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake"
    DEPENDS "${PROJECT_SOURCE_DIR}/${proto}" "${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake"
    COMMENT "Embedding ${name}.proto"
    VERBATIM)
  troupe_generated(${TROUPE_LIBRARY} "${header}")
endforeach()
