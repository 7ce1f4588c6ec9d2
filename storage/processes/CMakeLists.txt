# Programs that run beside ours, for the server and the command line alike.
add_library(trireme_processes STATIC
  child_process.cc
  function_pool.cc
  function_process.cc
  handler_directory.cc
  output_lines.cc
  peer_user.cc
  polled_server.cc
  request_reader.cc
  runtime_api.cc
)
target_link_libraries(trireme_processes
  PUBLIC absl::function_ref absl::random_random absl::span absl::statusor
         absl::strings absl::synchronization absl::time
  PRIVATE trireme_warnings absl::str_format Boost::headers
          nlohmann_json::nlohmann_json Threads::Threads)
