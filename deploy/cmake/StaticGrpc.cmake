# Links gRPC, Protobuf and Abseil into the programs. Loading their 45 shared
# libraries takes about 20 ms, which is much of a short command's time.
#
# Debian's CMake packages name only the shared libraries, so this points their
# targets at the archives beside them. The installed client library refers to
# the targets by name, and its users therefore get the shared libraries.
#
# The sanitizers' tests replace the shared libraries at run time, and the pinned
# build bundles its own.
option(TRIREME_STATIC_GRPC
       "Link gRPC, Protobuf and Abseil statically in a release build" ON)

function(trireme_link_grpc_statically)
  # A newer RE2 would load a second copy of Abseil.
  if(RE2_STATIC_LIBRARIES MATCHES absl)
    return()
  endif()
  get_directory_property(imported IMPORTED_TARGETS)
  list(FILTER imported INCLUDE REGEX "^(absl|gRPC|protobuf)::")
  set(targets)
  set(archives)
  foreach(target ${imported})
    get_target_property(type ${target} TYPE)
    if(type MATCHES "SHARED_LIBRARY|UNKNOWN_LIBRARY")
      get_target_property(shared ${target} LOCATION_Release)
      string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive ${shared})
      # A mixture would have two copies of a library, so it is all or none.
      if(NOT EXISTS ${archive})
        message(STATUS "Linking gRPC dynamically: ${archive} is missing")
        return()
      endif()
      list(APPEND targets ${target})
      list(APPEND archives ${archive})
    endif()
  endforeach()
  foreach(target archive IN ZIP_LISTS targets archives)
    set_target_properties(${target} PROPERTIES
                          IMPORTED_LOCATION_RELEASE ${archive})
  endforeach()
endfunction()

if(TRIREME_STATIC_GRPC AND PROJECT_IS_TOP_LEVEL AND NOT TRIREME_SANITIZE AND
   NOT TRIREME_PINNED)
  trireme_link_grpc_statically()
endif()
