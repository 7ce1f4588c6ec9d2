# Quicker to build, and nothing here takes long. What is tested has -O2.
add_compile_options($<$<CONFIG:Release>:-O0>)

# One program per library; each file tests the file of the same name.
trireme_test(storage_test SOURCES
  storage/base/crc32c_test.cc
  storage/base/file_system_test.cc
  storage/base/folder_limit_test.cc
  storage/log/log_frame_test.cc
  storage/log/segment_log_crash_test.cc
  storage/log/segment_log_damage_test.cc
  storage/log/segment_log_test.cc
  LIBRARIES trireme_storage trireme_fault_disk)
trireme_test(vocabulary_test SOURCES
  storage/base/batch_compression_test.cc
  storage/base/entry_payload_test.cc
  storage/base/hash_key_test.cc
  storage/base/monotonic_event_test.cc
  storage/base/record_test.cc
  storage/base/sequence_number_test.cc
  storage/base/shard_id_test.cc
  storage/base/token_bucket_test.cc
  storage/base/validation_test.cc
  LIBRARIES trireme_storage)
trireme_test(text_test SOURCES
  storage/text/closest_word_test.cc
  storage/text/csv_reader_test.cc
  storage/text/line_reader_test.cc
  storage/text/packed_format_test.cc
  storage/text/text_decoder_test.cc
  storage/text/text_place_test.cc
  storage/text/utf8_test.cc
  LIBRARIES trireme_text)
trireme_test(processes_test SOURCES
  storage/processes/child_process_test.cc
  storage/processes/function_pool_test.cc
  storage/processes/polled_server_test.cc
  LIBRARIES trireme_processes)
trireme_test(objects_test SOURCES
  storage/backup/backup_chunks_test.cc
  storage/backup/backup_index_test.cc
  storage/objects/aws_profile_test.cc
  storage/objects/folder_store_test.cc
  storage/objects/s3_client_test.cc
  storage/objects/s3_credentials_test.cc
  storage/objects/s3_place_test.cc
  storage/objects/s3_store_test.cc
  storage/objects/s3_upload_test.cc
  storage/objects/xml_text_test.cc
  LIBRARIES trireme_backup trireme_http)
trireme_test(raft_test SOURCES
  replication/raft/raft_election_test.cc
  replication/raft/raft_log_test.cc
  replication/raft/raft_membership_test.cc
  replication/raft/raft_progress_test.cc
  replication/raft/raft_quorum_test.cc
  replication/raft/raft_read_index_test.cc
  replication/raft/raft_recovery_test.cc
  replication/raft/raft_replication_test.cc
  replication/raft/raft_spare_test.cc
  LIBRARIES trireme_raft)
trireme_test(state_machine_test SOURCES
  storage/store/block_test.cc
  storage/catalog/catalog_test.cc
  storage/catalog/cell_commands_test.cc
  storage/shards/claims_test.cc
  storage/catalog/consumer_commands_test.cc
  storage/catalog/daily_changes_test.cc
  storage/state/compressed_state_test.cc
  storage/state/full_disk_test.cc
  storage/consumer_groups/consumer_group_commands_random_test.cc
  storage/consumer_groups/consumer_group_commands_test.cc
  storage/tables/item_tables_test.cc
  storage/store/keys_test.cc
  storage/consumer_groups/lease_lineage_test.cc
  storage/consumer_groups/lease_table_test.cc
  storage/shards/producers_test.cc
  storage/shards/written_numbers_test.cc
  storage/store/flush_compression_test.cc
  storage/store/flush_pace_test.cc
  storage/store/held_rows_test.cc
  storage/store/store_writer_test.cc
  storage/catalog/move_commands_test.cc
  storage/catalog/reshard_commands_test.cc
  storage/catalog/resharding_test.cc
  storage/catalog/shard_places_test.cc
  storage/shards/retention_test.cc
  storage/catalog/settings_commands_test.cc
  storage/shards/shard_log_test.cc
  storage/shards/stream_sizes_test.cc
  storage/state/state_digest_test.cc
  storage/state/state_machine_test.cc
  storage/state/state_transfer_test.cc
  storage/tables/table_commands_test.cc
  storage/backup/backup_runs_test.cc
  LIBRARIES trireme_storage trireme_backup)
trireme_test(node_test SOURCES
  server/daemon/dev_cluster_test.cc
  server/daemon/directory_lock_test.cc
  LIBRARIES trireme_node)
trireme_test(server_test SOURCES
  server/broker/account_operations_test.cc
  server/broker/capacity_operations_test.cc
  server/leader/autoscaler_test.cc
  server/cluster/balancer_test.cc
  server/cluster/cell_former_test.cc
  server/cluster/cluster_status_test.cc
  server/cluster/balance_plan_test.cc
  server/cluster/group_growth_test.cc
  server/cluster/upgrade_test.cc
  server/broker/moved_shards_test.cc
  server/cluster/node_operations_test.cc
  server/config/byte_size_test.cc
  server/config/config_test.cc
  server/config/user_path_test.cc
  server/broker/consumer_operations_test.cc
  server/broker/consumer_group_operations_test.cc
  server/reading/consumer_subscription_test.cc
  server/reading/event_room_test.cc
  server/api/error_map_test.cc
  server/encryption/data_keys_test.cc
  server/metrics/history_test.cc
  server/metrics/metrics_test.cc
  server/config/flags_test.cc
  server/broker/exactly_once_test.cc
  server/broker/policy_operations_test.cc
  server/broker/put_operations_test.cc
  server/broker/heartbeats_test.cc
  server/leader/lease_assigner_test.cc
  server/limits/memory_shares_test.cc
  server/limits/write_meter_test.cc
  server/leader/lease_plan_test.cc
  server/api/put_sequence_test.cc
  server/api/rate_limits_test.cc
  server/reading/read_operations_test.cc
  server/api/record_encoding_test.cc
  server/cluster/replica_verifier_test.cc
  server/api/request_id_test.cc
  server/broker/reshard_operations_test.cc
  server/broker/retention_operations_test.cc
  server/api/router_test.cc
  server/leader/scaling_test.cc
  server/config/self_signed_certificate_test.cc
  server/broker/settings_operations_test.cc
  server/api/shard_filter_test.cc
  server/api/shard_iterator_test.cc
  server/api/start_gate_test.cc
  server/api/timers_test.cc
  server/reading/shard_tail_test.cc
  server/leader/stream_lifecycle_test.cc
  server/broker/stream_operations_test.cc
  server/reading/subscription_test.cc
  LIBRARIES trireme_config trireme_leader trireme_api_proto)
target_compile_definitions(server_test PRIVATE
  TRIREME_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
trireme_test(aws_test SOURCES
  server/access/api_operations_test.cc
  server/access/access_keys_test.cc
  server/access/audit_log_test.cc
  server/access/key_token_test.cc
  server/access/policy_test.cc
  server/access/role_session_test.cc
  server/aws/identity/canonical_request_test.cc
  server/http/content_encoding_test.cc
  server/aws/crc32_test.cc
  server/aws/event_stream_test.cc
  server/access/sha256_test.cc
  server/aws/identity/signing_keys_test.cc
  server/aws/identity/sigv4_test.cc
  LIBRARIES trireme_aws ZLIB::ZLIB PkgConfig::ZSTD)
trireme_test(dynamodb_test SOURCES
  server/dynamodb/dynamodb_calls_test.cc
  server/dynamodb/expressions/dynamodb_decimal_test.cc
  server/dynamodb/expressions/dynamodb_expression_test.cc
  server/dynamodb/dynamodb_kcl_test.cc
  server/dynamodb/dynamodb_request_token_test.cc
  server/dynamodb/expressions/dynamodb_value_test.cc
  server/dynamodb/table_access_test.cc
  server/tables/table_operations_test.cc
  LIBRARIES trireme_dynamodb trireme_leader trireme_api_proto)
trireme_test(queues_test SOURCES
  server/queues/queue_keeper_test.cc
  server/queues/queue_operations_test.cc
  server/queues/shard_backlog_test.cc
  storage/queues/queue_state_test.cc
  server/tables/outlet_test.cc
  server/reading/lagging_replica_test.cc
  server/reading/log_answers_test.cc
  LIBRARIES trireme_queues trireme_leader trireme_api_proto)
trireme_test(channels_test SOURCES
  server/channels/channel_delivery_test.cc
  server/channels/failure_isolation_test.cc
  server/channels/firehose/endpoint_access_test.cc
  server/channels/firehose/endpoint_stage_test.cc
  server/channels/firehose/firehose_keys_test.cc
  server/channels/firehose/function_messages_test.cc
  server/channels/firehose/java_time_pattern_test.cc
  server/channels/object_key_test.cc
  server/channels/record_line_test.cc
  server/parquet/columns_test.cc
  server/parquet/hive_rows_test.cc
  LIBRARIES trireme_broker trireme_leader trireme_api_proto)
trireme_test(schemas_test SOURCES
  server/schemas/avro_rules_test.cc
  server/schemas/data_catalog_test.cc
  server/schemas/json_schema_rules_test.cc
  server/schemas/protobuf_rules_test.cc
  server/schemas/schema_changes_test.cc
  server/schemas/schema_formats_test.cc
  LIBRARIES trireme_schemas trireme_leader trireme_api_proto)
trireme_test(inspection_test SOURCES
  server/inspection/reader_lag_test.cc
  server/inspection/record_decoder_test.cc
  server/inspection/record_filter_test.cc
  server/inspection/record_search_test.cc
  server/inspection/stream_history_test.cc
  LIBRARIES trireme_leader trireme_schemas nlohmann_json::nlohmann_json)
trireme_test(grpc_server_test SOURCES
  server/grpc/grpc_access_test.cc
  server/grpc/grpc_batches_test.cc
  server/grpc/grpc_channels_test.cc
  server/grpc/callback_waker_test.cc
  server/grpc/grpc_server_start_test.cc
  server/grpc/grpc_server_test.cc
  server/http/http_wire.cc
  server/operations/operations_server_test.cc
  server/grpc/grpc_queues_test.cc
  server/grpc/grpc_schemas_test.cc
  server/grpc/grpc_settings_test.cc
  LIBRARIES trireme_grpc_server trireme_leader trireme_cli trireme_operations
            gRPC::grpc++ OpenSSL::SSL)
target_compile_definitions(grpc_server_test PRIVATE
  TRIREME_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
trireme_test(client_test SOURCES
  client/client_aggregating_producer_test.cc
  client/client_aggregation_test.cc
  client/cli/client_capacity_cli_test.cc
  client/cli/client_cli_test.cc
  client/cli/client_command_line_test.cc
  client/cli/client_cluster_health_test.cc
  client/cli/client_consume_cli_test.cc
  client/client_consumer_test.cc
  client/cli/client_consumer_cli_test.cc
  client/cli/client_json_text_test.cc
  client/cli/client_put_input_cli_test.cc
  client/cli/client_put_lines_cli_test.cc
  client/cli/client_record_format_cli_test.cc
  client/cli/client_stream_cli_test.cc
  client/cli/client_reshard_cli_test.cc
  client/cli/client_retention_cli_test.cc
  client/cli/client_resource_cli_test.cc
  client/cli/client_settings_cli_test.cc
  client/client_client_test.cc
  client/client_compression_test.cc
  client/cli/client_deaggregate_cli_test.cc
  client/cli/client_bench_test.cc
  client/cli/client_demo_test.cc
  client/client_error_test.cc
  client/cli/client_function_cli_test.cc
  client/cli/client_group_cli_test.cc

  client/client_gathering_test.cc
  client/client_hash_key_test.cc
  client/client_leaders_test.cc
  client/client_byte_budget_test.cc
  client/client_number_window_test.cc
  client/client_producer_limits_test.cc
  client/client_regroup_test.cc
  client/pack_order_test.cc
  client/client_producer_test.cc
  client/client_shard_map_test.cc
  client/cli/client_shard_program_test.cc
  client/client_subscriber_test.cc
  client/client_topology_test.cc
  client/cli/client_tls_cli_test.cc
  client/cli/client_verify_cli_test.cc
  client/fake_groups.cc
  client/fake_records.cc
  client/fake_streams.cc
  client/fake_trireme.cc
  LIBRARIES trireme_cli PkgConfig::ZSTD)
target_compile_definitions(client_test
  PRIVATE TRIREME_PROGRAM="$<TARGET_FILE:trireme>")
add_dependencies(client_test trireme)
trireme_test(lambda_test SOURCES
  client/cli/lambda/event_source_mapping_test.cc
  client/cli/lambda/lambda_function_test.cc
  LIBRARIES trireme_lambda nlohmann_json::nlohmann_json)
target_compile_definitions(lambda_test PRIVATE
  TRIREME_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
# Batches of a consumer's records.
trireme_test(client_batch_test SOURCES
  client/client_batch_failures_test.cc
  client/client_batch_options_test.cc
  client/client_batch_processor_test.cc
  client/client_done_positions_test.cc
  client/client_event_filter_test.cc
  client/client_failure_destination_test.cc
  client/client_parallel_batches_test.cc
  client/client_record_opener_test.cc
  client/client_record_source_test.cc
  client/client_request_records_test.cc
  client/client_shard_consumer_test.cc
  client/client_tumbling_window_test.cc
  ../package/outside/released_headers.cc
  client/fake_groups.cc
  client/fake_records.cc
  client/fake_streams.cc
  client/fake_trireme.cc
  LIBRARIES trireme_client nlohmann_json::nlohmann_json)
trireme_test(replication_test SOURCES
  replication/applier_test.cc
  replication/cluster_clock_test.cc
  replication/crew_test.cc
  replication/fair_room_test.cc
  replication/fair_share_test.cc
  replication/transport/frame_reader_test.cc
  replication/formation_test.cc
  replication/forwarding_test.cc
  replication/inbox_test.cc
  replication/log_writer_test.cc
  replication/proposal_queue_test.cc
  replication/raft_group_test.cc
  replication/rate_ledger_test.cc
  replication/read_barriers_test.cc
  replication/restore_test.cc
  replication/shard_rates_test.cc
  replication/transport/wire_test.cc
  LIBRARIES trireme_cluster_sim trireme_replication_proto)
trireme_test(grpc_transport_test SOURCES
  replication/transport/digest_calls_test.cc
  replication/transport/grpc_transport_test.cc
  replication/transport/link_tls_test.cc
  replication/transport/peer_addresses_test.cc
  replication/transport/peer_link_test.cc
  LIBRARIES trireme_grpc_transport trireme_cluster_sim
            trireme_replication_proto trireme_free_ports OpenSSL::SSL)
trireme_test(kinesis_test SOURCES
  server/intake/json_documents_test.cc
  server/kinesis/kinesis_access_test.cc
  server/kinesis/kinesis_api_test.cc
  server/endpoint/aws_server_test.cc
  server/aws/message_reader_test.cc
  server/aws/message_writer_test.cc
  server/endpoint/metric_data_test.cc
  server/endpoint/metrics_sink_test.cc
  server/intake/record_intake_test.cc
  LIBRARIES trireme_endpoint trireme_leader trireme_api_proto ZLIB::ZLIB PkgConfig::ZSTD)
trireme_test(http_test SOURCES
  server/http/http1_server_test.cc
  server/http/http2_client.cc
  server/http/http2_server_test.cc
  server/http/http_server_test.cc
  server/http/http_wire.cc
  LIBRARIES trireme_http PkgConfig::NGHTTP2 OpenSSL::SSL)

trireme_common_headers(trireme_test_headers <gmock/gmock.h> <gtest/gtest.h>)
target_link_libraries(trireme_test_headers PRIVATE GTest::gmock)
trireme_share_headers(trireme_test_headers ${CMAKE_CURRENT_SOURCE_DIR})
