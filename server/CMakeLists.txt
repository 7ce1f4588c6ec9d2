# The server is one library of a few large units (deploy/cmake/Units.cmake).
# tests/tidy checks which directory may include which. The reasons for the
# dependencies are in deploy/cmake/Dependencies.cmake.
add_library(trireme_server_libraries INTERFACE)
target_link_libraries(trireme_server_libraries INTERFACE
  trireme_api_proto trireme_backup trireme_command_proto trireme_grpc_transport
  trireme_cluster_problems
  trireme_objects trireme_processes trireme_record_formats trireme_text
  absl::random_random gRPC::grpc++_reflection nlohmann_json::nlohmann_json
  spdlog::spdlog yaml-cpp Boost::headers OpenSSL::Crypto OpenSSL::SSL
  PkgConfig::CJOSE PkgConfig::CLI11 PkgConfig::CURL PkgConfig::ISAL PkgConfig::LIBCBOR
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
  metrics/* encryption/* limits/* api/* peers/* reading/* queues/*
  access/access access/access_directory access/audit_log
  access/authorizer access/key_token access/policy_conditions
  access/policy_evaluator access/resource_finder
  tables/data_key_operations broker/broker broker/direct_put_streams
  broker/heartbeats broker/put_* broker/subscribe_operations)
trireme_server_unit(delivery_path
  channels/avro_decoder channels/batch_memory channels/channel_delivery
  channels/channel_record channels/delivery_batch channels/error_line
  channels/firehose/*_stage channels/firehose/function_messages
  channels/glue_schemas channels/line_splitter channels/object_key
  channels/packed_object channels/parquet_file channels/piped_object
  channels/record_line channels/shard_feed channels/*_stage*
  channels/staged_objects parquet/column_inference parquet/exact_*
  parquet/hive_value parquet/json_tree parquet/row_encoding
  inspection/protobuf_decoder inspection/record_*)
trireme_server_unit(http http/*)
trireme_server_unit(aws_path
  aws/* intake/* endpoint/aws_server endpoint/request_identity
  endpoint/service_names firehose/direct_put_calls kinesis/access_target
  kinesis/get_records kinesis/kinesis_api kinesis/put_record*
  kinesis/queue_records kinesis/subscribe_to_shard)
trireme_server_unit(grpc_path
  grpc/api_service grpc/call_* grpc/grpc_status grpc/put_records_stream
  grpc/queues_service grpc/record* grpc/start_interceptor grpc/subscribe_call
  grpc/unary_call)

# The rest of each directory.
trireme_server_unit(administration
  access/* tables/* schemas/* parquet/* channels/* cluster/* inspection/*
  broker/* leader/*)
trireme_server_unit(aws_services
  kinesis/* firehose/* dynamodb/* glue/* sts/* endpoint/*)
trireme_sources(main daemon/main)
trireme_server_unit(daemon config/* grpc/* operations/* daemon/*)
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
  trireme_replication trireme_grpc_transport trireme_record_formats trireme_text
  trireme_data_path trireme_delivery_path trireme_http trireme_aws_path
  trireme_grpc_path)
