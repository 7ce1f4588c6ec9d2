# Wire contracts: the generated code of every .proto in one library. gRPC's
# headers are only in the *.grpc.pb.h files, which few sources include.
set(PROTO_GENERATED ${PROJECT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${PROTO_GENERATED})

# Optimizes the generated files whose messages hold records. Sanitizer builds
# have their own level.
function(trireme_hot_protos)
  if(NOT TRIREME_SANITIZE)
    list(TRANSFORM ARGN PREPEND ${PROTO_GENERATED}/trireme/)
    set_source_files_properties(${ARGN} PROPERTIES
      COMPILE_OPTIONS $<$<CONFIG:Release>:-O2> SKIP_PRECOMPILE_HEADERS ON)
  endif()
endfunction()

function(trireme_protos target)
  cmake_parse_arguments(PROTO "GRPC" "" "FILES" ${ARGN})
  set(sources)
  foreach(file ${PROTO_FILES})
    string(REGEX REPLACE "\\.proto$" "" stem ${file})
    set(outputs ${PROTO_GENERATED}/${stem}.pb.cc)
    set(options --cpp_out=${PROTO_GENERATED})
    if(PROTO_GRPC)
      list(APPEND outputs ${PROTO_GENERATED}/${stem}.grpc.pb.cc)
      list(APPEND options --grpc_out=${PROTO_GENERATED}
           --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>)
    endif()
    # Unless the headers are outputs too, Ninja recompiles the files that include
    # them only in the next build.
    list(TRANSFORM outputs REPLACE "\\.cc$" ".h" OUTPUT_VARIABLE headers)
    add_custom_command(
      OUTPUT ${outputs} ${headers}
      COMMAND protobuf::protoc -I${CMAKE_CURRENT_SOURCE_DIR} ${options}
              ${CMAKE_CURRENT_SOURCE_DIR}/${file}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${file}
      VERBATIM)
    list(APPEND sources ${outputs})
  endforeach()
  add_custom_target(${target}_sources DEPENDS ${sources})
  add_dependencies(trireme_generated ${target}_sources)
  add_library(${target} STATIC ${sources})
  # Every generated file defines these two names, so a unity build gives each
  # file its own. Other versions of protoc may define more.
  set_target_properties(${target} PROPERTIES
    UNITY_BUILD_UNIQUE_ID UNIT
    UNITY_BUILD_CODE_BEFORE_INCLUDE "
#define PASTE_NAME(name, unit) name##unit
#define NAME_IN(name, unit) PASTE_NAME(name, unit)
#define schemas NAME_IN(schemas_, UNIT)
#define file_default_instances NAME_IN(instances_, UNIT)")
  if(NOT Protobuf_VERSION MATCHES "^3\\.21\\.")
    set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
  endif()
  # The messages that hold records are an exception (below).
  trireme_seldom_called(${target})
  target_include_directories(${target} SYSTEM PUBLIC
    $<BUILD_INTERFACE:${PROTO_GENERATED}>)
  target_link_libraries(${target} PUBLIC protobuf::libprotobuf)
  if(PROTO_GRPC)
    target_link_libraries(${target} PUBLIC gRPC::grpc++)
  endif()
endfunction()

# What clients see.
trireme_protos(trireme_api_proto GRPC FILES
  google/rpc/status.proto
  google/rpc/error_details.proto
  trireme/v1/access.proto
  grpc/health/v1/health.proto
  trireme/v1/aggregated_record.proto
  trireme/v1/records.proto
  trireme/v1/channels.proto
  trireme/v1/inspection.proto
  trireme/v1/queues.proto
  trireme/v1/schemas.proto
  trireme/v1/settings.proto
  trireme/v1/streams.proto
  trireme/v1/cluster.proto
  trireme/v1/consumer_groups.proto
  trireme/v1/consume.proto)
target_include_directories(trireme_api_proto SYSTEM PUBLIC
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/trireme>)
trireme_hot_protos(v1/aggregated_record.pb.cc v1/consume.pb.cc
                   v1/records.pb.cc)
add_subdirectory(common)
if(TRIREME_CLIENT_ONLY)
  return()
endif()

# What the cluster's status means, for the server and the command line alike.
add_library(trireme_cluster_problems STATIC cluster_problems.cc)
target_link_libraries(trireme_cluster_problems
  PUBLIC absl::time trireme_api_proto
  PRIVATE trireme_warnings absl::str_format absl::strings)
trireme_seldom_called(trireme_cluster_problems)

# What entries hold; all that storage needs.
trireme_protos(trireme_command_proto FILES
  trireme/internal/command.proto
  trireme/internal/log_rows.proto
  trireme/internal/cluster_commands.proto
  trireme/internal/group_commands.proto
  trireme/internal/node_calls.proto
  trireme/internal/partition_rows.proto
  trireme/internal/producers.proto
  trireme/internal/table_commands.proto
  trireme/internal/access_rows.proto
  trireme/internal/schema_rows.proto
  trireme/internal/data_catalog_rows.proto
  trireme/internal/channel_rows.proto
  trireme/internal/queue_calls.proto
  trireme/internal/queue_rows.proto
  trireme/internal/data_key_rows.proto
  trireme/internal/search_cursor.proto
  trireme/internal/tier_rows.proto
  trireme/internal/node_rows.proto)
# Queues and calls between cells pass records in these messages.
target_compile_options(trireme_command_proto PRIVATE $<$<CONFIG:Release>:-O1>)
# Compiled while the common headers are.
set_target_properties(trireme_command_proto PROPERTIES
                      DISABLE_PRECOMPILE_HEADERS ON)
# What nodes say to each other.
trireme_protos(trireme_replication_proto GRPC FILES
  trireme/internal/replication.proto)
target_link_libraries(trireme_replication_proto PUBLIC trireme_command_proto)
trireme_hot_protos(internal/replication.pb.cc)
