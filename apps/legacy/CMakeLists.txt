troupe_library(NAME legacy
  COLD
    commands.cpp
    environment.cpp
    gateway_actor.cpp
  DEPS troupe::entry)

# Each former path of a header, and the header that has its contents.
set(former_headers
  actors/address.hpp=actors/base/address.hpp
  actors/behavior.hpp=actors/engine/behavior.hpp
  actors/supervisor_actor.hpp=actors/engine/supervisor_actor.hpp
  apps/app_command.hpp=apps/base/app_command.hpp
  apps/entry.hpp=apps/legacy/former_names.hpp
  apps/service_environment.hpp=apps/legacy/former_names.hpp
  cluster/member.hpp=cluster/model/member.hpp
  router/call.hpp=router/calls/call.hpp
  router/call_table.hpp=router/calls/call_table.hpp
  router/consumer_actor.hpp=apps/legacy/gateway_actor.hpp
  router/gateway_actor.hpp=apps/legacy/gateway_actor.hpp
  router/messages.hpp=router/calls/messages.hpp
  router/resp/data_command.hpp=apps/legacy/former_commands.hpp
  router/resp/key_slot.hpp=apps/legacy/former_resp.hpp
  router/resp/read_reply.hpp=apps/legacy/former_resp.hpp
  router/resp/string_evaluator.hpp=apps/legacy/former_commands.hpp
  router/service.hpp=router/calls/service.hpp
  router/service_router_actor.hpp=router/calls/service_router_actor.hpp
  router/service_wire.hpp=router/calls/service_wire.hpp
  storage/evaluator.hpp=storage/model/evaluator.hpp)
set(former_dir "${CMAKE_CURRENT_BINARY_DIR}/include")
foreach(pair IN LISTS former_headers)
  string(REPLACE "=" ";" pair "${pair}")
  list(GET pair 0 former)
  list(GET pair 1 present)
  file(CONFIGURE OUTPUT "${former_dir}/${former}" CONTENT "#include \"${present}\"\n")
endforeach()
target_include_directories(troupe_legacy INTERFACE "${former_dir}")

# These apps use the node's own types, so the package needs the headers that define them.
install(DIRECTORY "${former_dir}/" DESTINATION include/troupe-legacy)
foreach(folder IN ITEMS actors apps/base apps/lab apps/legacy cluster registry router storage)
  install(DIRECTORY "${PROJECT_SOURCE_DIR}/${folder}/"
    DESTINATION "include/troupe-legacy/${folder}" FILES_MATCHING PATTERN "*.hpp")
endforeach()
