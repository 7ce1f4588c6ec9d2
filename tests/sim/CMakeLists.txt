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

# The whole cluster: real loop, segment log and core; network, disks, clocks
# and state of the simulator.
add_library(trireme_cluster_sim STATIC
  sim_clients.cc
  sim_cluster.cc
  sim_events.cc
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

# With the server's life cycles: streams, and who reads them.
add_library(trireme_stream_sim STATIC
  sim_workers.cc
  stream_commands.cc
  stream_sim.cc
)
target_link_libraries(trireme_stream_sim
  PUBLIC trireme_cluster_sim trireme_server
  PRIVATE trireme_warnings trireme_command_proto)

trireme_sources(tests *_test stream_scenario)
trireme_test(sim_test SOURCES ${tests}
  LIBRARIES trireme_raft_sim trireme_stream_sim)
gtest_discover_tests(sim_test DISCOVERY_TIMEOUT 60)
target_compile_definitions(sim_test PRIVATE
  TRIREME_RAFT_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/scenarios/raft"
  TRIREME_STREAM_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/scenarios/stream")
trireme_seldom_called(raft_swarm swarm sim_test)
set(hot_libraries trireme_formats trireme_storage trireme_raft
    trireme_replication trireme_fault_disk trireme_cluster_sim)
trireme_link_first(sim_test ${hot_libraries} trireme_raft_sim trireme_stream_sim)

add_subdirectory(node)
