# The consensus core: pure, so that it runs under the simulator as it is. No
# threads, clocks, RocksDB, gRPC or protobuf (tests/tidy checks it).
add_library(trireme_raft STATIC
  raft/election.cc
  raft/log_acceptance.cc
  raft/log_replication.cc
  raft/membership.cc
  raft/membership_change.cc
  raft/progress.cc
  raft/quorum.cc
  raft/raft.cc
  raft/raft_log.cc
  raft/read_index.cc
  raft/recovery.cc
)
target_link_libraries(trireme_raft
  PUBLIC trireme_storage absl::function_ref absl::inlined_vector absl::status
         absl::statusor absl::strings
  PRIVATE trireme_warnings)

# What a core goes on from after a restart; the core's simulator does it too.
add_library(trireme_restore STATIC restore.cc)
target_link_libraries(trireme_restore PUBLIC trireme_raft trireme_storage
                      PRIVATE trireme_warnings)

# Groups, the loop, catch-up; turns "propose" into "committed".
add_library(trireme_replication STATIC
  applier.cc
  barrier_router.cc
  catch_up.cc
  cell_handover.cc
  cluster_clock.cc
  steady_time.cc
  crew.cc
  disk_policy.cc
  entry_packer.cc
  formation.cc
  fair_room.cc
  forwarding.cc
  freshness.cc
  group_loop.cc
  group_table.cc
  identity.cc
  identity_message.cc
  inbox.cc
  known_reports.cc
  leader_balancer.cc
  log_trimmer.cc
  log_writer.cc
  node_reporter.cc
  proposal.cc
  proposal_queue.cc
  proposal_router.cc
  raft_group.cc
  rate_ledger.cc
  read_barriers.cc
  repair_turn.cc
  shard_rates.cc
  workers.cc
  transport/frame_writer.cc
  transport/local_transport.cc
  transport/report_wire.cc
  transport/wire.cc
)
target_link_libraries(trireme_replication
  PUBLIC trireme_restore absl::any_invocable absl::function_ref
         absl::flat_hash_map absl::synchronization absl::time
  PRIVATE trireme_warnings trireme_replication_proto)

# Between processes: the only part that knows gRPC.
add_library(trireme_grpc_transport STATIC
  transport/ask_calls.cc
  transport/digest_calls.cc
  transport/grpc_listener.cc
  transport/grpc_transport.cc
  transport/link_tls.cc
  transport/local_network.cc
  transport/peer_addresses.cc
  transport/peer_connection.cc
  transport/peer_gate.cc
  transport/peer_link.cc
  transport/pull_calls.cc
  transport/pulls.cc
)
target_link_libraries(trireme_grpc_transport
  PUBLIC trireme_replication
  PRIVATE trireme_warnings trireme_replication_proto OpenSSL::SSL)
