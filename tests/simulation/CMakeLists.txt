troupe_test(NAME simulation RING simulation FOLDERS cluster registry storage/replica
  SOURCES
    byte_network.cpp
    link_promises.cpp
    link_sim.cpp
    link_workload.cpp
    link_world.cpp
    membership_churn_sim.cpp
    membership_cost_sim.cpp
    membership_sim.cpp
    membership_world.cpp
    registry_sim.cpp
    registry_world.cpp
    replication_sim.cpp
  DEPS troupe::entry troupe::actors_sim)

# troupe_sim_test(NAME PROGRAM SECONDS FOLDERS [LONG] ARGUMENT...): `PROGRAM sim`, as a user runs it.
function(troupe_sim_test NAME PROGRAM SECONDS FOLDERS)
  cmake_parse_arguments(PARSE_ARGV 4 arg "LONG" "" "")
  add_test(NAME "simulation: ${NAME}"
    COMMAND ${TROUPE_LAST} $<TARGET_FILE:${PROGRAM}> sim ${arg_UNPARSED_ARGUMENTS}
    WORKING_DIRECTORY "${PROJECT_BINARY_DIR}")
  set_tests_properties("simulation: ${NAME}" PROPERTIES COST ${SECONDS})
  set(depth "")
  if(arg_LONG)
    set(depth LONG ${SECONDS})
  endif()
  troupe_label_test("simulation: ${NAME}" RING simulation ${depth} FOLDERS ${FOLDERS}
    NEEDS ${PROGRAM})
endfunction()

set(cores "storage/model;storage/replica;storage/slots;apps/lab")
set(nodes "cluster;registry;storage;router/data;router/calls;router/actors;apps/node;apps/lab")

# The cores of a shard's replicas, and whole nodes, under all faults. Each seed runs twice.
troupe_sim_test("cores, 50 seeds" troupe 20 "${cores}"
  --cores-only --seeds 1..50 --seconds 30 --twice --jobs 1)
foreach(program IN ITEMS troupe mall)
  troupe_sim_test("nodes of ${program}, 2 seeds" ${program} 12 "${nodes};apps/${program}"
    --seeds 1..2 --seconds 30 --focus none --twice --jobs 1)
endforeach()
troupe_sim_test("nodes, a seed of each focus" troupe 50 "${nodes};apps/ledger"
  --seeds 1..11 --twice --jobs 1)
troupe_sim_test("nodes, the books, the rota and the shop together" troupe 6 "apps/ledger"
  --seeds 1..1 --focus jobs,flows --jobs 1)
troupe_sim_test("nodes, 6 seeds of flows" troupe 15 "${nodes};apps/kit;apps/ledger"
  --seeds 1..6 --focus flows --jobs 1)
troupe_sim_test("nodes, flows from seed 1000" troupe 60 "${nodes};apps/kit;apps/ledger" LONG
  --seeds 1000..1019 --focus flows --twice --jobs 1)

# More of the cores. With another TROUPE_SEEDS each range is as long as it says.
set(TROUPE_SEEDS 200 CACHE STRING "Seeds of each range of simulations")
foreach(first IN ITEMS 1000000 2000000 3000000 4000000)
  math(EXPR last "${first} + ${TROUPE_SEEDS} - 1")
  troupe_sim_test("cores, seeds from ${first}" troupe 75 "${cores}" LONG
    --cores-only --seeds ${first}..${last} --seconds 30 --twice --jobs 1)
endforeach()

# Whole nodes: a tenth as many, and the mall's sale on them half as often.
math(EXPR node_seeds "${TROUPE_SEEDS} / 10")
foreach(program IN ITEMS troupe mall)
  foreach(first IN ITEMS 1000 2000)
    math(EXPR last "${first} + ${node_seeds} - 1")
    troupe_sim_test("nodes of ${program}, seeds from ${first}" ${program} 100 "${nodes};apps/${program}"
      LONG --seeds ${first}..${last} --seconds 30 --twice --jobs 1)
  endforeach()
  math(EXPR node_seeds "${node_seeds} / 2")
endforeach()

# Seeds that have found a bug, for ever.
troupe_test(NAME regressions RING simulation FOLDERS storage/replica
  SOURCES regressions/answer_behind_the_end.cpp
  DEPS troupe::lab)
foreach(seed_and_seconds IN ITEMS 95,30 113,30 94,60)
  string(REPLACE "," ";" seed_and_seconds ${seed_and_seconds})
  list(GET seed_and_seconds 0 seed)
  list(GET seed_and_seconds 1 seconds)
  troupe_sim_test("nodes, found by seed ${seed}" troupe 5 "${nodes}"
    --seed ${seed} --seconds ${seconds} --nodes 5 --focus none)
endforeach()
troupe_sim_test("nodes, disks that fail just before all faults end" troupe 50 "${nodes}"
  --seeds 1..40 --scenario "${CMAKE_CURRENT_SOURCE_DIR}/regressions/late_disk_failure.toml")
troupe_sim_test("nodes, a rolled-back node that only one member refuses" troupe 2 "${nodes}"
  --seed 51 --seconds 10 --faults lost_end,rollback,disk_fills,wall_jump,kill,partition --focus none)
foreach(seed IN ITEMS 2000008 2000282 4000084)
  troupe_sim_test("cores, found by seed ${seed}" troupe 1 "${cores}"
    --cores-only --seed ${seed} --seconds 30)
endforeach()

# Sanitized programs are not optimised, so they run fewer seeds.
if(TROUPE_SANITIZED)
  troupe_sim_test("cores, sanitized" troupe 60 "${cores}"
    --cores-only --seeds 1..6 --seconds 30 --jobs 1)
  troupe_sim_test("nodes, sanitized" mall 120 "${nodes}" --seeds 1..2 --seconds 10 --jobs 1)
  troupe_sanitize("simulation: cores, sanitized" "simulation: nodes, sanitized")
endif()

troupe_test(NAME node_simulation RING simulation
  FOLDERS apps/node apps/lab registry router/calls monitor/series storage/sickness
  SOURCES
    disk_hang_sim.cpp
    leave_sim.cpp
    node_sim.cpp
    outside_client.cpp
    pubsub_sim.cpp
    push_sim.cpp
    series_sim.cpp
    sick_node_sim.cpp
  DEPS troupe::entry troupe::actors_sim)

# Mutants of the log and of its files run this program by its name.
troupe_test(NAME crash_simulation RING simulation FOLDERS storage/log storage/store
  SOURCES
    crashes/log_sim.cpp
    crashes/node_logs.cpp
  DEPS troupe::storage_shards troupe::actors_sim)
