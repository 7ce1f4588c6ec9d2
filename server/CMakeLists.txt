# Each room is a target; it may use what it links to, and what that does.

# What this node counts, and how it is told.
add_library(trireme_metrics STATIC
  metrics/call_metrics.cc
  metrics/client_metrics.cc
  metrics/history.cc
  metrics/metric_text.cc
  metrics/process_metrics.cc
  metrics/traffic_metrics.cc
)
target_link_libraries(trireme_metrics
  PUBLIC trireme_storage absl::flat_hash_map absl::function_ref
         absl::synchronization absl::time
  PRIVATE trireme_warnings)

# Records in cipher, and the keys to them.
add_library(trireme_encryption STATIC
  encryption/aes_gcm.cc
  encryption/data_key.cc
  encryption/data_keys.cc
  encryption/master_keys.cc
)
target_link_libraries(trireme_encryption
  PUBLIC trireme_storage trireme_command_proto absl::flat_hash_map
         absl::synchronization
  PRIVATE trireme_warnings trireme_text OpenSSL::Crypto)

# Which rates callers are held to, and who is let in.
add_library(trireme_limits STATIC
  limits/admission.cc
  limits/limits_profile.cc
  limits/load_meter.cc
  limits/memory_shares.cc
  limits/write_meter.cc
  limits/written_streams.cc
)
target_link_libraries(trireme_limits
  PUBLIC trireme_encryption trireme_metrics trireme_replication trireme_storage
         absl::any_invocable
         absl::flat_hash_map absl::synchronization absl::time
  PRIVATE trireme_warnings)

# One node's storage, groups and threads, without front ends.
add_library(trireme_node STATIC
  daemon/dev_cluster.cc
  daemon/directory_lock.cc
  daemon/node.cc
)
target_compile_definitions(trireme_node PRIVATE
  TRIREME_VERSION="${PROJECT_VERSION}")
target_link_libraries(trireme_node
  PUBLIC trireme_limits trireme_replication trireme_storage
  PRIVATE trireme_warnings Threads::Threads)

# What requests say, what names mean, and where their shards are.
add_library(trireme_api STATIC
  api/barriers.cc
  api/consumer_names.cc
  api/error_map.cc
  api/feature_gate.cc
  api/outlets.cc
  api/put_sequence.cc
  api/rate_limits.cc
  api/record_encoding.cc
  api/request_id.cc
  api/resource_names.cc
  api/router.cc
  api/shard_filter.cc
  api/shard_iterator.cc
  api/shard_limit.cc
  api/shard_lineage.cc
  api/signed_token.cc
  api/start_gate.cc
  api/tags.cc
  api/timers.cc
  api/type_names.cc
  api/work_pool.cc
)
target_link_libraries(trireme_api
  PUBLIC trireme_limits absl::random_random
  PRIVATE trireme_warnings trireme_command_proto OpenSSL::Crypto
          Threads::Threads)

# Who calls, and what policies let him do.
add_library(trireme_access STATIC
  access/access.cc
  access/access_directory.cc
  access/access_facts.cc
  access/access_keys.cc
  access/address_range.cc
  access/api_operations.cc
  access/audit_log.cc
  access/authorizer.cc
  access/key_token.cc
  access/policy.cc
  access/policy_conditions.cc
  access/policy_evaluator.cc
  access/policy_json.cc
  access/policy_text.cc
  access/policy_values.cc
  access/policy_warnings.cc
  access/resource_finder.cc
  access/resource_policy.cc
  access/role_session.cc
  access/sha256.cc
  access/stored_secret.cc
  access/trust_rule.cc
)
target_link_libraries(trireme_access
  PUBLIC trireme_api nlohmann_json::nlohmann_json
  PRIVATE trireme_warnings trireme_command_proto trireme_text OpenSSL::Crypto
          spdlog::spdlog)

# Calls from one node to another.
add_library(trireme_peers STATIC
  peers/node_call_receiver.cc
  peers/node_calls.cc
)
target_link_libraries(trireme_peers
  PUBLIC trireme_api trireme_command_proto
  PRIVATE trireme_warnings)

# Reads, and pushes to subscribers.
add_library(trireme_reading STATIC
  reading/checkpoint_lag.cc
  reading/claim_requests.cc
  reading/event_room.cc
  reading/log_answers.cc
  reading/read_checks.cc
  reading/read_operations.cc
  reading/remote_logs.cc
  reading/shard_claims.cc
  reading/shard_extents.cc
  reading/shard_logs.cc
  reading/shard_reader.cc
  reading/shard_tail.cc
  reading/start_positions.cc
  reading/stream_loads.cc
  reading/stream_usage.cc
  reading/subscription.cc
  reading/subscriptions.cc
  reading/trim_horizons.cc
  reading/written_elsewhere.cc
)
target_link_libraries(trireme_reading
  PUBLIC trireme_peers
  PRIVATE trireme_warnings)

# The item tables, and the system tables that are built on them.
add_library(trireme_tables STATIC
  tables/access_operations.cc
  tables/data_key_operations.cc
  tables/outlet_labels.cc
  tables/outlet_operations.cc
  tables/outlet_table.cc
  tables/table_budgets.cc
  tables/table_operations.cc
)
target_link_libraries(trireme_tables
  PUBLIC trireme_access trireme_reading
  PRIVATE trireme_warnings nlohmann_json::nlohmann_json OpenSSL::Crypto)

# Who has which record of a queue.
add_library(trireme_queues STATIC
  queues/backlog_meter.cc
  queues/kept_queues.cc
  queues/queue_journal.cc
  queues/queue_keeper.cc
  queues/queue_lookup.cc
  queues/queue_operations.cc
  queues/queue_source.cc
  queues/queue_steps.cc
  queues/queue_takeover.cc
  queues/shard_backlog.cc
)
target_link_libraries(trireme_queues
  PUBLIC trireme_tables
  PRIVATE trireme_warnings)

# Schemas of records: what they may be, and which may follow another.
add_library(trireme_schemas STATIC
  schemas/avro_defaults.cc
  schemas/avro_format.cc
  schemas/avro_logical_types.cc
  schemas/avro_schema.cc
  schemas/data_catalog.cc
  schemas/data_catalog_changes.cc
  schemas/definition_json.cc
  schemas/glue_header.cc
  schemas/json_keyword_inclusion.cc
  schemas/json_reference.cc
  schemas/json_schema.cc
  schemas/json_schema_assertions.cc
  schemas/json_schema_format.cc
  schemas/json_schema_inclusion.cc
  schemas/json_schema_parser.cc
  schemas/json_schema_shapes.cc
  schemas/json_schema_validator.cc
  schemas/json_value_set.cc
  schemas/protobuf_comparison.cc
  schemas/protobuf_file.cc
  schemas/protobuf_format.cc
  schemas/schema_changes.cc
  schemas/schema_compatibility.cc
  schemas/schema_format.cc
  schemas/schema_registry.cc
  schemas/schema_table.cc
)
target_link_libraries(trireme_schemas
  PUBLIC trireme_tables trireme_command_proto nlohmann_json::nlohmann_json
  PRIVATE trireme_warnings trireme_access PkgConfig::RE2)

# The columns and rows of Parquet files.
add_library(trireme_parquet STATIC
  parquet/column.cc
  parquet/column_inference.cc
  parquet/column_list.cc
  parquet/duckdb_command.cc
  parquet/exact_number.cc
  parquet/hive_rows.cc
  parquet/hive_value.cc
  parquet/json_tree.cc
  parquet/row_encoding.cc
  parquet/schema_columns.cc
)
target_link_libraries(trireme_parquet
  PUBLIC absl::flat_hash_map absl::statusor absl::strings
  PRIVATE trireme_warnings trireme_processes trireme_schemas)

# Objects of a stream's records.
add_library(trireme_channels STATIC
  channels/avro_decoder.cc
  channels/backlog_count.cc
  channels/buffer_gauge.cc
  channels/channel_delivery.cc
  channels/channel_operations.cc
  channels/channel_positions.cc
  channels/channel_record.cc
  channels/channel_runner.cc
  channels/delivery_health.cc
  channels/delivery_tools.cc
  channels/error_line.cc
  channels/failure_isolation.cc
  channels/firehose/conversion_stage.cc
  channels/firehose/delivery_stream_operations.cc
  channels/firehose/endpoint_access.cc
  channels/firehose/endpoint_stage.cc
  channels/firehose/failed_records.cc
  channels/firehose/firehose_batch.cc
  channels/firehose/firehose_checks.cc
  channels/firehose/firehose_keys.cc
  channels/firehose/function_messages.cc
  channels/firehose/function_stage.cc
  channels/firehose/handler_processes.cc
  channels/firehose/java_time_pattern.cc
  channels/glue_schemas.cc
  channels/kept_channels.cc
  channels/line_splitter.cc
  channels/object_batch.cc
  channels/object_key.cc
  channels/object_names.cc
  channels/object_programs.cc
  channels/packed_object.cc
  channels/parquet_file.cc
  channels/parquet_objects.cc
  channels/piped_object.cc
  channels/record_line.cc
  channels/redelivery.cc
  channels/shard_feed.cc
  channels/staged_objects.cc
  channels/waiting_shards.cc
)
target_link_libraries(trireme_channels
  PUBLIC trireme_objects trireme_parquet trireme_processes
         trireme_record_formats trireme_schemas trireme_tables
  PRIVATE trireme_warnings trireme_content_encoding PkgConfig::ZSTD ZLIB::ZLIB)

# Balancing, cells, nodes, upgrades, verification, backup and restore.
add_library(trireme_cluster STATIC
  cluster/balance_operations.cc
  cluster/balance_plan.cc
  cluster/balancer.cc
  cluster/cell_former.cc
  cluster/cluster_status.cc
  cluster/group_backups.cc
  cluster/group_growth.cc
  cluster/group_verification.cc
  cluster/node_operations.cc
  cluster/reader_restore.cc
  cluster/replica_verifier.cc
  cluster/restored_layout.cc
  cluster/stream_restore.cc
  cluster/upgrade.cc
)
target_link_libraries(trireme_cluster
  PUBLIC trireme_channels trireme_tables
  PRIVATE trireme_warnings nlohmann_json::nlohmann_json OpenSSL::Crypto)

# Searches of records, and the history of streams and their readers.
add_library(trireme_inspection STATIC
  inspection/accessible_resources.cc
  inspection/channel_lag.cc
  inspection/hot_keys.cc
  inspection/inspection.cc
  inspection/kcl_applications.cc
  inspection/protobuf_decoder.cc
  inspection/reader_lag.cc
  inspection/record_decoder.cc
  inspection/record_filter.cc
  inspection/record_merge.cc
  inspection/record_search.cc
  inspection/rejected_records.cc
  inspection/stream_history.cc
  inspection/stream_metrics.cc
)
target_link_libraries(trireme_inspection
  PUBLIC trireme_access trireme_api_proto trireme_cluster
  PRIVATE trireme_warnings trireme_command_proto trireme_content_encoding
          nlohmann_json::nlohmann_json PkgConfig::RE2)

# The API once, in C++ terms; knows no transport.
add_library(trireme_broker STATIC
  broker/account_operations.cc
  broker/all_operations.cc
  broker/broker.cc
  broker/capacity_operations.cc
  broker/consumer_group_description.cc
  broker/consumer_group_operations.cc
  broker/consumer_group_reset.cc
  broker/consumer_operations.cc
  broker/direct_put_streams.cc
  broker/heartbeats.cc
  broker/policy_operations.cc
  broker/put_checks.cc
  broker/put_operations.cc
  broker/reshard_operations.cc
  broker/resource_operations.cc
  broker/retention_operations.cc
  broker/schema_access.cc
  broker/settings_operations.cc
  broker/settled_streams.cc
  broker/stream_changes.cc
  broker/stream_operations.cc
  broker/subscribe_operations.cc
)
target_link_libraries(trireme_broker
  PUBLIC trireme_cluster trireme_inspection trireme_queues
  PRIVATE trireme_warnings trireme_command_proto nlohmann_json::nlohmann_json
          OpenSSL::Crypto)

# What the meta group's leader sees to by itself.
add_library(trireme_leader STATIC
  leader/autoscaler.cc
  leader/lease_assigner.cc
  leader/lease_plan.cc
  leader/producer_handover.cc
  leader/scaling.cc
  leader/stream_lifecycle.cc
  leader/stream_steps.cc
)
target_link_libraries(trireme_leader
  PUBLIC trireme_api trireme_broker
  PRIVATE trireme_warnings trireme_command_proto)

# The subset of DynamoDB that KCL applications use; knows no transport.
add_library(trireme_dynamodb STATIC
  dynamodb/candidates.cc
  dynamodb/dynamodb.cc
  dynamodb/dynamodb_api.cc
  dynamodb/expressions/attribute_json.cc
  dynamodb/expressions/attribute_value.cc
  dynamodb/expressions/condition.cc
  dynamodb/expressions/decimal.cc
  dynamodb/expressions/document.cc
  dynamodb/expressions/dynamodb_error.cc
  dynamodb/expressions/expression_parser.cc
  dynamodb/expressions/expression_reader.cc
  dynamodb/expressions/expression_tokens.cc
  dynamodb/expressions/item_bytes.cc
  dynamodb/expressions/json_fields.cc
  dynamodb/expressions/legacy_parameters.cc
  dynamodb/expressions/placeholders.cc
  dynamodb/expressions/update.cc
  dynamodb/expressions/update_parser.cc
  dynamodb/item_expiry.cc
  dynamodb/item_keys.cc
  dynamodb/item_writer.cc
  dynamodb/kcl_tables.cc
  dynamodb/key_condition.cc
  dynamodb/page.cc
  dynamodb/planned_write.cc
  dynamodb/projection.cc
  dynamodb/query_calls.cc
  dynamodb/read_calls.cc
  dynamodb/request_token.cc
  dynamodb/setting_calls.cc
  dynamodb/several_writes_calls.cc
  dynamodb/table_access.cc
  dynamodb/table_calls.cc
  dynamodb/table_change.cc
  dynamodb/table_definition.cc
  dynamodb/table_json.cc
  dynamodb/table_reader.cc
  dynamodb/write_calls.cc
)
target_link_libraries(trireme_dynamodb
  PUBLIC trireme_aws trireme_broker nlohmann_json::nlohmann_json
  PRIVATE trireme_warnings trireme_command_proto)

# The parts of AWS Glue that its serialisers and Firehose pipelines call.
add_library(trireme_glue STATIC
  glue/catalog_calls.cc
  glue/catalog_request.cc
  glue/glue_api.cc
  glue/glue_call.cc
  glue/metadata_calls.cc
  glue/registry_calls.cc
  glue/schema_calls.cc
  glue/tag_calls.cc
  glue/version_calls.cc
)
target_link_libraries(trireme_glue
  PUBLIC trireme_aws trireme_schemas
  PRIVATE trireme_warnings trireme_access)

# Firehose's API, over channels.
add_library(trireme_firehose STATIC
  firehose/delivery_plan.cc
  firehose/delivery_stream_calls.cc
  firehose/delivery_stream_tags.cc
  firehose/description.cc
  firehose/destination_settings.cc
  firehose/destination_shapes.cc
  firehose/direct_put_calls.cc
  firehose/firehose_api.cc
  firehose/firehose_call.cc
  firehose/processors.cc
  firehose/stream_encryption_settings.cc
)
target_link_libraries(trireme_firehose
  PUBLIC trireme_aws trireme_broker nlohmann_json::nlohmann_json
  PRIVATE trireme_warnings)

# What a daemon is told: its configuration file and its command line.
add_library(trireme_config STATIC
  config/address.cc
  config/byte_size.cc
  config/certificate.cc
  config/config.cc
  config/config_reader.cc
  config/flags.cc
  config/self_signed_certificate.cc
  config/tls_files.cc
  config/user_path.cc
)
target_link_libraries(trireme_config
  PUBLIC trireme_api
  PRIVATE trireme_warnings trireme_objects trireme_text yaml-cpp OpenSSL::Crypto
          PkgConfig::CLI11)

# The gRPC front end: the only part of the server that includes gRPC.
add_library(trireme_grpc_server STATIC
  grpc/access_service.cc
  grpc/access_simulation.cc
  grpc/schemas_service.cc
  grpc/backup_call.cc
  grpc/restore_call.cc
  grpc/call_access.cc
  grpc/call_id.cc
  grpc/callback_waker.cc
  grpc/channels_service.cc
  grpc/cluster_service.cc
  grpc/consumer_calls.cc
  grpc/consumer_groups_service.cc
  grpc/grpc_log.cc
  grpc/grpc_server.cc
  grpc/inspection_service.cc
  grpc/json_calls.cc
  grpc/grpc_status.cc
  grpc/peer_transport.cc
  grpc/put_records_stream.cc
  grpc/queues_service.cc
  grpc/record_batches.cc
  grpc/record_messages.cc
  grpc/records_service.cc
  grpc/settings_methods.cc
  grpc/start_interceptor.cc
  grpc/streams_service.cc
  grpc/subscribe_call.cc
  grpc/tls_credentials.cc
  grpc/verify_call.cc
)
target_link_libraries(trireme_grpc_server
  PUBLIC trireme_broker trireme_config trireme_api_proto
         trireme_grpc_transport
  PRIVATE trireme_warnings trireme_schemas gRPC::grpc++_reflection)

# HTTP/1.1 and HTTP/2 for the front ends: the only part of the server that
# includes Boost and nghttp2.
add_library(trireme_http STATIC
  http/asio_sources.cc
  http/http1_connection.cc
  http/http1_head.cc
  http/http1_input.cc
  http/http1_parser.cc
  http/http2_callbacks.cc
  http/http2_connection.cc
  http/http2_session.cc
  http/http_answer.cc
  http/http_listener.cc
  http/http_loop.cc
  http/http_peer.cc
  http/http_server.cc
  http/http_socket.cc
  http/loop_exchange.cc
  http/tls_context.cc
)
target_compile_definitions(trireme_http PUBLIC
                           BOOST_ASIO_SEPARATE_COMPILATION
                           BOOST_ASIO_NO_DEPRECATED)
target_link_libraries(trireme_http
  PUBLIC trireme_config trireme_storage Boost::headers OpenSSL::SSL
         absl::any_invocable absl::cord absl::flat_hash_map
         absl::flat_hash_set absl::status absl::statusor
         absl::synchronization absl::time
  PRIVATE trireme_warnings PkgConfig::NGHTTP2 Threads::Threads)
if(TRIREME_SANITIZE)
  # At -O1, GCC does not see that Asio's coroutine allocator frees what it gave.
  target_compile_options(trireme_http PRIVATE
    $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
endif()

# Decompression of HTTP bodies and of records.
add_library(trireme_content_encoding STATIC
  api/decompression.cc
  http/content_encoding.cc
)
target_link_libraries(trireme_content_encoding
  PUBLIC absl::any_invocable absl::cord absl::statusor absl::strings
  PRIVATE trireme_warnings PkgConfig::ZSTD ZLIB::ZLIB)

# What AWS clients speak: messages in two encodings, their shapes, signatures.
add_library(trireme_aws STATIC
  aws/aws_call.cc
  aws/aws_endpoint.cc
  aws/aws_error.cc
  aws/base64.cc
  aws/cbor_reader.cc
  aws/crc32.cc
  aws/event_stream.cc
  aws/identity/basic_credentials.cc
  aws/identity/canonical_request.cc
  aws/identity/presented_signature.cc
  aws/identity/signing_keys.cc
  aws/identity/signing_time.cc
  aws/identity/sigv4.cc
  aws/json_reader.cc
  aws/message_reader.cc
  aws/message_tree.cc
  aws/message_writer.cc
  aws/query_protocol.cc
  aws/request_content.cc
  aws/request_id.cc
  aws/shape.cc
  aws/web_origin.cc
)
# RapidJSON then scans strings by 16 bytes; it reads some behind the end, within
# the page, which sanitizers do not take.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT TRIREME_SANITIZE)
  target_compile_definitions(trireme_aws PUBLIC RAPIDJSON_SSE2)
  target_compile_definitions(trireme_channels PRIVATE RAPIDJSON_SSE2)
  target_compile_definitions(trireme_parquet PRIVATE RAPIDJSON_SSE2)
endif()
target_link_libraries(trireme_aws
  PUBLIC trireme_broker trireme_config trireme_content_encoding absl::cord
         absl::span nlohmann_json::nlohmann_json
  PRIVATE trireme_warnings trireme_text OpenSSL::Crypto PkgConfig::ISAL
          PkgConfig::LIBCBOR)

# Kinesis's operations.
add_library(trireme_kinesis STATIC
  kinesis/access_target.cc
  kinesis/account_settings.cc
  kinesis/add_tags_to_stream.cc
  kinesis/create_stream.cc
  kinesis/delete_stream.cc
  kinesis/describe_limits.cc
  kinesis/describe_stream.cc
  kinesis/describe_stream_summary.cc
  kinesis/descriptions.cc
  kinesis/enhanced_monitoring.cc
  kinesis/get_records.cc
  kinesis/get_shard_iterator.cc
  kinesis/kinesis_api.cc
  kinesis/list_shards.cc
  kinesis/list_streams.cc
  kinesis/list_tags.cc
  kinesis/merge_shards.cc
  kinesis/put_record.cc
  kinesis/put_records.cc
  kinesis/queue_records.cc
  kinesis/channels.cc
  kinesis/outlet_shapes.cc
  kinesis/queues.cc
  kinesis/remove_tags.cc
  kinesis/resource_policy.cc
  kinesis/retention_period.cc
  kinesis/shapes.cc
  kinesis/split_shard.cc
  kinesis/starting_position.cc
  kinesis/stream_consumers.cc
  kinesis/stream_encryption.cc
  kinesis/subscribe_to_shard.cc
  kinesis/tag_resource.cc
  kinesis/update_max_record_size.cc
  kinesis/update_shard_count.cc
  kinesis/update_stream_mode.cc
  kinesis/update_stream_record_distribution_strategy.cc
  kinesis/update_stream_warm_throughput.cc
)
target_link_libraries(trireme_kinesis
  PUBLIC trireme_aws trireme_broker
  PRIVATE trireme_warnings)

# Records by plain HTTP.
add_library(trireme_intake STATIC
  intake/intake_answer.cc
  intake/intake_body.cc
  intake/intake_keys.cc
  intake/intake_put.cc
  intake/json_array.cc
  intake/json_documents.cc
  intake/record_intake.cc
)
target_link_libraries(trireme_intake
  PUBLIC trireme_kinesis trireme_text
  PRIVATE trireme_warnings)

# AWS STS: temporary credentials for the holders of OpenID Connect tokens.
add_library(trireme_sts STATIC
  sts/identity_token.cc
  sts/key_set.cc
  sts/sts_service.cc
  sts/token_issuers.cc
  sts/web_identity_login.cc
)
target_link_libraries(trireme_sts
  PUBLIC trireme_aws
  PRIVATE trireme_warnings OpenSSL::Crypto PkgConfig::CURL)

# Where AWS clients connect: all of their services, and plain HTTP.
add_library(trireme_endpoint STATIC
  endpoint/aws_server.cc
  endpoint/health_check.cc
  endpoint/metric_data.cc
  endpoint/metrics_sink.cc
  endpoint/request_identity.cc
  endpoint/service_names.cc
)
target_link_libraries(trireme_endpoint
  PUBLIC trireme_dynamodb trireme_firehose trireme_glue trireme_http trireme_intake trireme_sts trireme_kinesis
  PRIVATE trireme_warnings)

# The console's files become part of the program.
set(CONSOLE ${CMAKE_CURRENT_SOURCE_DIR}/operations/console)
file(GLOB_RECURSE CONSOLE_FILES CONFIGURE_DEPENDS RELATIVE ${CONSOLE}
     ${CONSOLE}/*.css ${CONSOLE}/*.html ${CONSOLE}/*.js ${CONSOLE}/*.svg)
set(CONSOLE_CONTENT ${CMAKE_BINARY_DIR}/generated/console_content.inc)
list(TRANSFORM CONSOLE_FILES PREPEND ${CONSOLE}/ OUTPUT_VARIABLE console_paths)
add_custom_command(
  OUTPUT ${CONSOLE_CONTENT}
  COMMAND ${CMAKE_COMMAND} -D "FILES=${CONSOLE_FILES}" -D FOLDER=${CONSOLE}
          -D OUTPUT=${CONSOLE_CONTENT}
          -P ${CMAKE_SOURCE_DIR}/deploy/cmake/EmbedText.cmake
  DEPENDS ${console_paths} ${CMAKE_SOURCE_DIR}/deploy/cmake/EmbedText.cmake
  VERBATIM)
add_custom_target(trireme_console_content DEPENDS ${CONSOLE_CONTENT})
add_dependencies(trireme_generated trireme_console_content)

# The port for those who run a node.
add_library(trireme_operations STATIC
  ${CONSOLE_CONTENT}
  operations/console_files.cc
  operations/json_gateway.cc
  operations/metrics_page.cc
  operations/operations_server.cc
  operations/shard_loads.cc
)
target_include_directories(trireme_operations PRIVATE
                           ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(trireme_operations
  PUBLIC trireme_endpoint trireme_grpc_server
  PRIVATE trireme_warnings nlohmann_json::nlohmann_json)

# The broker, the leader's duties and the servers of one node, wired together.
add_library(trireme_front_end STATIC daemon/front_end.cc)
target_link_libraries(trireme_front_end
  PUBLIC trireme_endpoint trireme_grpc_server trireme_leader trireme_node
         trireme_operations
  PRIVATE trireme_warnings)

add_executable(triremed
  daemon/address_check.cc
  daemon/certificate_watch.cc
  daemon/config_check.cc
  daemon/daemon.cc
  daemon/daemon_options.cc
  daemon/file_modes.cc
  daemon/join.cc
  daemon/json_log.cc
  daemon/kept_nodes.cc
  daemon/main.cc
  daemon/memory_watch.cc
  daemon/open_files.cc
  daemon/restore_backup.cc
  daemon/restore_drill.cc
  daemon/retirement.cc
  daemon/salvage.cc
  daemon/secret_sources.cc
)
target_link_libraries(triremed PRIVATE trireme_warnings trireme_backup
                      trireme_front_end spdlog::spdlog OpenSSL::Crypto
                      absl::failure_signal_handler absl::symbolize)

trireme_seldom_called(trireme_cluster trireme_config trireme_dynamodb
  trireme_endpoint trireme_firehose trireme_front_end trireme_glue trireme_leader trireme_node
  trireme_operations trireme_schemas trireme_sts trireme_tables triremed)
