# Benchmarks: built with everything, run by hand. Each prints its figures
# beside a floor measured in the same run.
add_executable(segment_log_bench segment_log_bench.cc)
target_link_libraries(segment_log_bench PRIVATE trireme_warnings
                      trireme_storage)
add_executable(state_machine_bench state_machine_bench.cc)
target_link_libraries(state_machine_bench PRIVATE trireme_warnings
                      trireme_storage)
add_executable(retention_bench retention_bench.cc)
target_link_libraries(retention_bench PRIVATE trireme_warnings
                      trireme_storage)
add_executable(tier_year_bench tier_year_bench.cc)
target_link_libraries(tier_year_bench PRIVATE trireme_warnings trireme_server
                      PkgConfig::CLI11 nlohmann_json::nlohmann_json)
add_executable(raft_bench raft_bench.cc)
target_link_libraries(raft_bench PRIVATE trireme_warnings trireme_raft)

# scaling_bench --cells 1,10,100: in the simulator.
add_executable(scaling_bench scaling_bench.cc)
target_link_libraries(scaling_bench PRIVATE trireme_warnings trireme_stream_sim
                      trireme_command_proto
                      PkgConfig::CLI11 nlohmann_json::nlohmann_json
                      spdlog::spdlog absl::str_format)

# tests/bench/run: the whole system by gRPC.
add_executable(echo_server echo_server.cc)
target_link_libraries(echo_server PRIVATE trireme_warnings trireme_api_proto
                      absl::synchronization)
add_executable(durable_echo durable_echo.cc)
target_link_libraries(durable_echo PRIVATE trireme_warnings trireme_api_proto
                      trireme_storage absl::synchronization)
add_executable(cluster_bench
  call_load.cc
  cluster.cc
  cluster_bench.cc
  cluster_rows.cc
  deployed_rows.cc
  disk_rows.cc
  echo.cc
  fairness_rows.cc
  floors.cc
  group_rows.cc
  http1_client.cc
  http1_load.cc
  http2_load.cc
  intake_row.cc
  kinesis_push.cc
  kinesis_push_row.cc
  kinesis_request.cc
  kinesis_rows.cc
  kinesis_servers.cc
  load.cc
  process.cc
  producer_load.cc
  producer_rows.cc
  push_rows.cc
  channel_row.cc
  queue_row.cc
  replay_rows.cc
  report.cc
  samples.cc
  shards_row.cc
  subscribers.cc
  verify_row.cc
  write_rows.cc
)
target_link_libraries(cluster_bench PRIVATE trireme_warnings trireme_server
                      trireme_client trireme_free_ports
                      trireme_sample_records
                      PkgConfig::CLI11 PkgConfig::NGHTTP2
                      PkgConfig::ZSTD ZLIB::ZLIB
                      nlohmann_json::nlohmann_json absl::str_format
                      absl::synchronization)

# The programs that it starts.
add_dependencies(cluster_bench triremed trireme echo_server durable_echo
                 delay_proxy)

# tests/bench/peers/compare: the driver of the C++ library.
add_executable(peer_load peers/peer_load.cc)
target_link_libraries(peer_load PRIVATE trireme_warnings trireme_client
                      nlohmann_json::nlohmann_json absl::synchronization)
add_dependencies(peer_load triremed trireme)

# Not a benchmark by itself: what load generators of HTTP are pointed at.
add_executable(http_echo http_echo.cc)
target_link_libraries(http_echo PRIVATE trireme_warnings trireme_server)
