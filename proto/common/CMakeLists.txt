# The code that the daemon and the client share. It knows neither of them.
# trireme_common(<directory> <library>...) builds the target trireme_<directory>.
function(trireme_common directory)
  trireme_sources(sources ${directory}/*)
  add_library(trireme_${directory} STATIC ${sources})
  target_link_libraries(trireme_${directory} PUBLIC absl::statusor absl::strings
    absl::time ${ARGN} PRIVATE trireme_warnings)
endfunction()

trireme_common(records absl::flat_hash_map absl::function_ref absl::int128
  trireme_api_proto OpenSSL::Crypto PkgConfig::ZSTD)
trireme_common(filters absl::span nlohmann_json::nlohmann_json)
if(TRIREME_CLIENT_ONLY)
  return()
endif()
trireme_common(text absl::any_invocable absl::span absl::str_format)
trireme_common(crypto OpenSSL::Crypto)
trireme_common(http absl::any_invocable absl::cord Boost::headers)
trireme_common(processes trireme_http absl::function_ref absl::random_random
  absl::span absl::str_format absl::synchronization
  nlohmann_json::nlohmann_json Threads::Threads)
