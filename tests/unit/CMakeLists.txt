add_library(trireme_unnamed_memory OBJECT unnamed_memory.cc)
target_link_libraries(trireme_unnamed_memory PRIVATE trireme_warnings)

# trireme_unit_test(<program> <pattern>... LIBRARIES <library>...): see
# trireme_sources. Each file tests the file of the same name.
function(trireme_unit_test name)
  cmake_parse_arguments(TEST "" "" "LIBRARIES" ${ARGN})
  trireme_sources(sources ${TEST_UNPARSED_ARGUMENTS})
  trireme_test(${name} SOURCES ${sources}
               LIBRARIES trireme_unnamed_memory ${TEST_LIBRARIES})
  trireme_unoptimized(${name})
  file(CONFIGURE OUTPUT ${name}_suites.cmake CONTENT [[
set(program "@CMAKE_RUNTIME_OUTPUT_DIRECTORY@/@name@")
include("@CMAKE_CURRENT_SOURCE_DIR@/suites.cmake")
]] @ONLY)
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES
               ${CMAKE_CURRENT_BINARY_DIR}/${name}_suites.cmake)
endfunction()

# The clients that tests of several directories use.
trireme_sources(sources server/base/http/http_wire
                server/base/http/http2_client)
add_library(trireme_http_clients STATIC ${sources})
target_link_libraries(trireme_http_clients PUBLIC trireme_server GTest::gmock
                      PRIVATE trireme_warnings)
trireme_unoptimized(trireme_http_clients)

# The tests of object stores run an HTTP server.
trireme_unit_test(front_end_test
  storage/objects/* storage/backup/backup_chunks_test
  storage/backup/backup_index_test server/aws/* server/grpc/*
  server/base/http/* server/operations/*
  LIBRARIES trireme_http_clients trireme_cli trireme_free_ports)
trireme_unit_test(storage_test proto/* storage/*
  LIBRARIES trireme_backup trireme_crypto trireme_fault_disk trireme_filters
            trireme_processes
            trireme_text)
trireme_link_first(storage_test trireme_formats trireme_storage trireme_fault_disk)
trireme_unit_test(replication_test replication/*
  LIBRARIES trireme_grpc_transport trireme_cluster_sim trireme_replication_proto
            trireme_free_ports OpenSSL::SSL)
trireme_unit_test(server_test server/* LIBRARIES trireme_server trireme_client)
trireme_unit_test(client_test client/*
  LIBRARIES trireme_cli OpenSSL::Crypto PkgConfig::ZSTD)
trireme_link_first(client_test trireme_client trireme_sample_records)
target_compile_definitions(client_test
  PRIVATE TRIREME_PROGRAM="$<TARGET_FILE:trireme>")
add_dependencies(client_test trireme)
