# Stand-ins for the machine, used by unit tests and the cluster simulator.
add_library(trireme_fault_disk STATIC fault_disk.cc)
target_link_libraries(trireme_fault_disk PUBLIC trireme_storage
                      PRIVATE trireme_warnings)

# Simulations: real components, one thread, one seed.
add_library(trireme_raft_sim STATIC
  raft_checker.cc
  raft_message_text.cc
  raft_replica.cc
  raft_scenario.cc
  raft_swarm.cc
  raft_swarm_faults.cc
  raft_swarm_stories.cc
)
target_link_libraries(trireme_raft_sim PUBLIC trireme_raft trireme_restore
                      PRIVATE trireme_warnings)

# raft_swarm --schedules 50000 --events 2500 [--seed N] [--trace]
add_executable(raft_swarm raft_swarm_main.cc)
target_link_libraries(raft_swarm PRIVATE trireme_raft_sim trireme_warnings)

trireme_test(raft_swarm_test SOURCES raft_swarm_test.cc
             LIBRARIES trireme_raft_sim)

trireme_test(raft_scenario_test SOURCES raft_scenario_test.cc
             LIBRARIES trireme_raft_sim)
target_compile_definitions(raft_scenario_test PRIVATE
  TRIREME_RAFT_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/scenarios/raft")

# The whole cluster: real loop, segment log and core; network, disks, clocks
# and state of the simulator.
add_library(trireme_cluster_sim STATIC
  sim_clients.cc
  sim_cluster.cc
  sim_faults.cc
  sim_fleet.cc
  sim_history.cc
  sim_host.cc
  sim_network.cc
  sim_node.cc
  sim_producers.cc
  sim_state.cc
  sim_tables.cc
  swarm.cc
)
target_link_libraries(trireme_cluster_sim
  PUBLIC trireme_replication trireme_fault_disk
  PRIVATE trireme_warnings trireme_replication_proto trireme_command_proto
          spdlog::spdlog)

# swarm --seeds 10000 [--seed S] [--trace]
add_executable(swarm swarm_main.cc)
target_link_libraries(swarm PRIVATE trireme_cluster_sim trireme_warnings)

trireme_test(catch_up_test SOURCES catch_up_test.cc
             LIBRARIES trireme_cluster_sim spdlog::spdlog)
trireme_test(group_loop_test SOURCES group_loop_test.cc
             LIBRARIES trireme_cluster_sim spdlog::spdlog)
trireme_test(cluster_sim_test SOURCES cluster_sim_test.cc
             LIBRARIES trireme_cluster_sim)
# With the server's life cycles: streams, and who reads them.
add_library(trireme_stream_sim STATIC
  sim_workers.cc
  stream_commands.cc
  stream_sim.cc
)
target_link_libraries(trireme_stream_sim
  PUBLIC trireme_cluster_sim trireme_leader
  PRIVATE trireme_warnings trireme_command_proto)
trireme_test(stream_sim_test SOURCES
  stream_scenario.cc
  stream_scenario_test.cc
  stream_sim_test.cc
  LIBRARIES trireme_stream_sim spdlog::spdlog)
# TRIREME_SEEDS=1..1000 build/bin/group_sim_test
trireme_test(group_sim_test SOURCES group_sim_test.cc
             LIBRARIES trireme_stream_sim spdlog::spdlog)
# TRIREME_SEEDS=1..1000 build/bin/cell_sim_test
trireme_test(cell_sim_test SOURCES cell_sim_test.cc
             LIBRARIES trireme_stream_sim spdlog::spdlog trireme_command_proto)
trireme_test(table_sim_test SOURCES table_sim_test.cc
             LIBRARIES trireme_stream_sim spdlog::spdlog trireme_command_proto)
target_compile_definitions(stream_sim_test PRIVATE
  TRIREME_STREAM_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/scenarios/stream")
trireme_test(cluster_scenario_test SOURCES
  cluster_scenario_test.cc
  disk_scenario_test.cc
  limits_scenario_test.cc
  LIBRARIES trireme_cluster_sim spdlog::spdlog)

add_subdirectory(node)
