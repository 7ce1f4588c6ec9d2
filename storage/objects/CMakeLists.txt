# Objects in a folder or in S3, for the server and the command line alike.
trireme_sources(sources *)
add_library(trireme_objects STATIC ${sources})
target_link_libraries(trireme_objects
  PUBLIC trireme_crypto absl::function_ref absl::status absl::statusor absl::strings
         absl::synchronization absl::time
  PRIVATE trireme_warnings trireme_processes trireme_text absl::random_random
          nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::CURL
          PkgConfig::PUGIXML)
trireme_seldom_called(trireme_objects)
