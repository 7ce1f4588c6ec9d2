# The node simulator: whole servers on simulated machines
# (docs/internals/testing.md#the-node-simulator).

# Every event passes through these files, so they are optimized.
add_library(trireme_sim_machine STATIC sim_machine.cc sim_stages.cc)
target_link_libraries(trireme_sim_machine
  PUBLIC trireme_cluster_sim PRIVATE trireme_warnings Boost::context)

add_library(trireme_node_sim STATIC
  sim_buckets.cc
  sim_tier.cc
  sim_transport.cc
  store_disk.cc
  whole_cluster.cc
  whole_node.cc
  aging_stream.cc
  consume_client.cc
  consume_ledger.cc
  consume_link.cc
  consume_users.cc
  group_workers.cc
  ledger.cc
  node_story.cc
  node_swarm.cc
  operators.cc
  outlet_users.cc
  producers.cc
  scene.cc
  shard_clients.cc
  shard_readers.cc
  years_story.cc
)
target_link_libraries(trireme_node_sim
  PUBLIC trireme_sim_machine trireme_server
  PRIVATE trireme_warnings nlohmann_json::nlohmann_json
          ${TRIREME_ROCKSDB} spdlog::spdlog)
# Its plain lambdas return tasks (server/base/api/task.h).
target_compile_definitions(trireme_node_sim PUBLIC TRIREME_PLAIN_TASKS)

# node_swarm --seeds 20000 [--seed S] [--days D] [--trace]
add_executable(node_swarm node_swarm_main.cc)
target_link_libraries(node_swarm PRIVATE trireme_node_sim trireme_warnings
                      PkgConfig::CLI11)
# Symbols are resolved once, not again in the process of each seed.
target_link_options(node_swarm PRIVATE LINKER:-z,now)
trireme_seldom_called(trireme_node_sim node_swarm)
trireme_link_first(node_swarm ${hot_libraries} trireme_sim_machine
                   trireme_records trireme_data_path trireme_consume_path
                   trireme_delivery_path)

# The short set, in two halves that can run concurrently.
set(seeds 150)
set(repeated_seeds 20)
set(days 400)
if(TRIREME_SANITIZE)
  set(seeds 15)
  set(repeated_seeds 2)
  set(days 60)
endif()
foreach(first 1 151)
  add_test(NAME node_sim_from_seed_${first}
           COMMAND node_swarm --seed ${first} --seeds ${seeds} --jobs 1)
  set_tests_properties(node_sim_from_seed_${first} PROPERTIES
                       PROCESSORS 2 COST 80)
endforeach()
add_test(NAME node_sim_years COMMAND node_swarm --days ${days})
# Even seeds have a tier.
add_test(NAME node_sim_tiered_years COMMAND node_swarm --seed 2 --days ${days})
set_tests_properties(node_sim_years node_sim_tiered_years PROPERTIES
                     COST 80)
# An empty store takes the tier's place for seconds, while records are due.
add_test(NAME node_sim_seed_37 COMMAND node_swarm --seed 37 --seeds 1)
# It does so only while an object is written and read back.
add_test(NAME node_sim_seed_137 COMMAND node_swarm --seed 137 --seeds 1)
# A queue starts from a cluster clock that runs late, and is then taken over.
add_test(NAME node_sim_seed_358 COMMAND node_swarm --seed 358 --seeds 1)
# A deleted stream has lost its objects, but not yet its later local records.
add_test(NAME node_sim_seed_982 COMMAND node_swarm --seed 982 --seeds 1)
# After the clocks jump, another cell removes records that have yet to expire
# by the reader's cluster time.
add_test(NAME node_sim_seed_5039 COMMAND node_swarm --seed 5039 --seeds 1)
# A backup reads a group of another cell, whose leader is slow to apply entries.
add_test(NAME node_sim_seed_17667 COMMAND node_swarm --seed 17667 --seeds 1)
# A worker reports the end of a parent, and `end` must wait for its children.
add_test(NAME node_sim_seed_1000039 COMMAND node_swarm --seed 1000039 --seeds 1)
add_test(NAME node_sim_repeats_itself
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeats_itself $<TARGET_FILE:node_swarm>
          ${repeated_seeds})
