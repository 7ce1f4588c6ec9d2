# The server is one library of a few large units (deploy/cmake/Units.cmake).
# tests/tidy checks which directory may include which. The reasons for the
# dependencies are in deploy/cmake/Dependencies.cmake.
add_library(trireme_server_libraries INTERFACE)
target_link_libraries(trireme_server_libraries INTERFACE
  trireme_api_proto trireme_backup trireme_command_proto trireme_grpc_transport
  trireme_cluster_problems trireme_crypto trireme_filters
  trireme_objects trireme_processes trireme_records trireme_text
  absl::random_random gRPC::grpc++_reflection nlohmann_json::nlohmann_json
  spdlog::spdlog yaml-cpp Boost::headers OpenSSL::Crypto OpenSSL::SSL
  PkgConfig::CLI11 PkgConfig::CURL PkgConfig::ISAL PkgConfig::LIBCBOR
  PkgConfig::NGHTTP2 PkgConfig::RE2 PkgConfig::ZSTD Threads::Threads ZLIB::ZLIB)
target_compile_definitions(trireme_server_libraries INTERFACE
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
# RapidJSON then scans strings by 16 bytes; it reads some behind the end, within
# the page, which sanitizers do not take.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT TRIREME_SANITIZE)
  target_compile_definitions(trireme_server_libraries INTERFACE RAPIDJSON_SSE2)
endif()

add_library(trireme_server STATIC)
target_link_libraries(trireme_server PUBLIC trireme_server_libraries)

# trireme_server_unit(<name> <pattern>...): see trireme_sources.
function(trireme_server_unit name)
  trireme_sources(sources ${ARGN})
  add_library(trireme_${name} OBJECT ${sources})
  target_link_libraries(trireme_${name} PRIVATE trireme_server_libraries
                        trireme_warnings)
  target_sources(trireme_server PRIVATE $<TARGET_OBJECTS:trireme_${name}>)
endfunction()

# The code that runs for each record, or for each put or read.
trireme_server_unit(data_path
  base/metrics/* base/encryption/* base/limits/* base/api/* base/peers/*
  streams/reading/* streams/writing/* streams/data_key_operations
  streams/direct_put_streams streams/heartbeats streams/subscribe_operations
  queues/* tier/* access/access access/access_directory access/audit_log
  access/authorizer access/key_token access/policy_conditions
  access/policy_evaluator access/resource_finder broker/broker)
trireme_server_unit(consume_path streams/consuming/*)
trireme_server_unit(delivery_path
  delivery/avro_decoder delivery/batch_memory delivery/channel_delivery
  delivery/channel_record delivery/delivery_batch delivery/error_line
  delivery/function_messages delivery/glue_schemas delivery/line_splitter
  delivery/object_key delivery/packed_object delivery/parquet_file
  delivery/piped_object delivery/record_line delivery/shard_feed
  delivery/*_stage* delivery/staged_objects delivery/column_inference
  delivery/exact_* delivery/hive_value delivery/json_tree delivery/row_encoding
  cluster/inspection/protobuf_decoder cluster/inspection/record_*)
trireme_server_unit(http_server base/http/*)
trireme_server_unit(aws_path
  aws/protocol/* aws/intake/* aws/endpoint/aws_server
  aws/endpoint/request_identity aws/endpoint/service_names
  aws/firehose/direct_put_calls aws/kinesis/access_target
  aws/kinesis/get_records aws/kinesis/kinesis_api aws/kinesis/put_record*
  aws/kinesis/queue_records aws/kinesis/subscribe_to_shard)
trireme_server_unit(grpc_path
  grpc/api_service grpc/call_* grpc/consume_call
  grpc/grpc_status grpc/put_records_stream
  grpc/queues_service grpc/record* grpc/start_interceptor grpc/subscribe_call
  grpc/unary_call)

# The rest of each directory.
trireme_server_unit(administration
  access/* streams/* schemas/* delivery/* cluster/* broker/*)
trireme_server_unit(aws_services aws/*)
trireme_sources(main daemon/main)
trireme_server_unit(daemon base/config/* grpc/* operations/* daemon/*)
trireme_seldom_called(trireme_administration trireme_aws_services trireme_daemon)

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

add_dependencies(trireme_daemon trireme_console_content)
target_include_directories(trireme_daemon PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_compile_definitions(trireme_daemon PRIVATE
  TRIREME_VERSION="${PROJECT_VERSION}")

add_executable(triremed ${main})
target_link_libraries(triremed PRIVATE trireme_warnings trireme_server
                      absl::failure_signal_handler absl::symbolize)
trireme_link_first(triremed trireme_formats trireme_storage trireme_raft
  trireme_replication trireme_grpc_transport trireme_records trireme_text
  trireme_data_path trireme_consume_path trireme_delivery_path trireme_http
  trireme_http_server  trireme_aws_path trireme_grpc_path)
