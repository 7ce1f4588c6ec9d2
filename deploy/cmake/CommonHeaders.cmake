# Headers of others that nearly every file uses are read once for all targets:
# a tenth of the compiler's time. Files include what they use all the same;
# tests/tidy/lint compiles them without this.
#
# Each optimization level needs its own copy. GCC accepts headers that were
# precompiled for another level, but then applies that level to the whole unit.
set(common_headers
  <algorithm> <atomic> <functional> <map> <memory> <optional> <set> <string>
  <thread> <variant> <vector>
  <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
  <absl/functional/any_invocable.h> <absl/status/statusor.h>
  <absl/strings/cord.h> <absl/strings/str_cat.h> <absl/strings/str_join.h>
  <absl/synchronization/mutex.h> <absl/time/clock.h> <absl/time/time.h>
  <google/protobuf/generated_message_util.h> <google/protobuf/map_entry.h>
  <google/protobuf/message.h> <google/protobuf/repeated_field.h>
  <nlohmann/json.hpp>)

# trireme_common_headers(<target> [more headers]): compiled with the options of
# this directory, for the targets that trireme_share_headers gives it to.
function(trireme_common_headers target)
  file(CONFIGURE OUTPUT ${target}.cc CONTENT "" @ONLY)
  add_library(${target} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${target}.cc)
  target_link_libraries(${target} PRIVATE absl::statusor protobuf::libprotobuf)
  target_precompile_headers(${target} PRIVATE ${common_headers} ${ARGN})
endfunction()

# Gives them to all C++ targets of a directory and of those below it, but not to
# those that do without (DISABLE_PRECOMPILE_HEADERS).
function(trireme_share_headers headers directory)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    get_target_property(own ${target} PRECOMPILE_HEADERS)
    get_target_property(given ${target} PRECOMPILE_HEADERS_REUSE_FROM)
    get_target_property(without ${target} DISABLE_PRECOMPILE_HEADERS)
    if(type MATCHES "LIBRARY|EXECUTABLE" AND NOT type MATCHES "INTERFACE" AND
       NOT own AND NOT given AND NOT without)
      target_precompile_headers(${target} REUSE_FROM ${headers})
    endif()
  endforeach()
  get_property(below DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(each ${below})
    trireme_share_headers(${headers} ${each})
  endforeach()
endfunction()
