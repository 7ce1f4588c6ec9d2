# Trireme. The folders are layers (docs/internals/architecture.md). The server and
# the client never include each other; they share proto/common.
cmake_minimum_required(VERSION 3.25)
project(trireme VERSION 0.5.0 LANGUAGES C CXX)

# What another project wants that brings us in by FetchContent.
set(client_only ON)
if(PROJECT_IS_TOP_LEVEL)
  set(client_only OFF)
endif()
option(TRIREME_CLIENT_ONLY
       "The client library and nothing else, with its dependencies alone"
       ${client_only})

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/deploy/cmake)
include(GNUInstallDirs)
if(PROJECT_IS_TOP_LEVEL)
  include(CTest)
endif()
include(Toolchain)     # Language level, warnings, ccache, sanitizers.
include(Units)         # Which files are compiled together, and how.
include(Dependencies)  # Everything we need from outside, in one place.

# The sources that programs write: all that linters need of a build.
add_custom_target(trireme_generated)

if(TRIREME_CLIENT_ONLY)
  add_subdirectory(proto)
  add_subdirectory(client)
  return()
endif()

include(StaticGrpc)
include(CommonHeaders)
trireme_common_headers(trireme_headers)
trireme_common_headers(trireme_cold_headers)
target_compile_options(trireme_cold_headers PRIVATE "${TRIREME_COLD_OPTIONS}")

add_subdirectory(proto)
# The largest units come first, so that no core is idle at the end.
add_subdirectory(server)
add_subdirectory(client)
add_subdirectory(storage)
add_subdirectory(replication)
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
trireme_share_headers(trireme_headers ${PROJECT_SOURCE_DIR})
include(Packages)  # cmake --install, cpack.
