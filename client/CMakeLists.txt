# The client library: sees proto/ only, as any client outside would.
trireme_sources(sources internal/*)
add_library(trireme_client STATIC ${sources})
# One archive has it all, so that programs link as before.
target_sources(trireme_client PRIVATE $<TARGET_OBJECTS:trireme_filters>
                                      $<TARGET_OBJECTS:trireme_records>)
target_link_libraries(trireme_client
  PUBLIC absl::span absl::status absl::statusor absl::strings absl::time
         absl::cord absl::synchronization absl::any_invocable
         absl::function_ref absl::random_random absl::hash absl::int128
         absl::flat_hash_map absl::inlined_vector trireme_api_proto
         Threads::Threads
  PRIVATE $<BUILD_INTERFACE:trireme_warnings> OpenSSL::Crypto PkgConfig::ZSTD
          absl::str_format $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
target_include_directories(trireme_client PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/trireme>)
set_target_properties(trireme_client PROPERTIES EXPORT_NAME client)
add_library(Trireme::client ALIAS trireme_client)

if(TRIREME_CLIENT_ONLY)
  return()
endif()

# The data of `trireme bench`, which the benchmarks in tests/ also write.
trireme_sources(sources cli/bench/sample_records)
add_library(trireme_sample_records STATIC ${sources})
target_link_libraries(trireme_sample_records
  PUBLIC absl::strings PRIVATE trireme_warnings absl::str_format)
set_target_properties(trireme_sample_records PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)

# The code of the command line that runs for each record.
trireme_sources(sources cli/bench/bench_readers cli/bench/bench_tally
  cli/bench/bench_writers cli/consumers/shard_program
  cli/lambda/handler_response cli/lambda/lambda_event cli/lambda/lambda_function
  cli/output/record_text cli/records/record_printer
  cli/output/format cli/output/json_text cli/output/latency
  cli/output/record_format cli/output/standard_output cli/records/put_input
  cli/records/put_tally cli/records/user_records)
add_library(trireme_cli_path OBJECT ${sources})
trireme_sources(main cli/main)
# The rest of the command line, all but main: tests run its commands in their
# process.
trireme_sources(sources cli/*)
add_library(trireme_cli STATIC ${sources} $<TARGET_OBJECTS:trireme_cli_path>)
foreach(target trireme_cli_path trireme_cli)
  target_link_libraries(${target}
    PUBLIC trireme_client trireme_processes trireme_sample_records
           trireme_cluster_problems trireme_crypto
           PkgConfig::CLI11 nlohmann_json::nlohmann_json absl::str_format
    PRIVATE trireme_warnings trireme_backup trireme_text OpenSSL::Crypto)
endforeach()
trireme_seldom_called(trireme_cli)
target_compile_definitions(trireme_cli
  PRIVATE TRIREME_VERSION="${PROJECT_VERSION}")

add_executable(trireme ${main})
target_link_libraries(trireme PRIVATE trireme_cli trireme_warnings)
trireme_link_first(trireme trireme_client trireme_cli_path trireme_text
                   trireme_processes trireme_http trireme_sample_records)

add_subdirectory(examples)
