# Every command and every public RPC against a cluster that is configured for
# production (docs/internals/testing.md#the-production-profile).
add_executable(rpc_call rpc_call.cc)
target_link_libraries(rpc_call PRIVATE trireme_warnings absl::strings
                      absl::synchronization gRPC::grpc++ protobuf::libprotobuf)
add_dependencies(rpc_call delay_proxy trireme triremed)
add_executable(delay_proxy delay_proxy.cc)
target_link_libraries(delay_proxy PRIVATE trireme_warnings Threads::Threads)
set_target_properties(delay_proxy PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
add_executable(change_store change_store.cc)
target_link_libraries(change_store PRIVATE trireme_warnings trireme_storage)
trireme_seldom_called(rpc_call change_store)

# Each file has a cluster of its own.
file(GLOB files CONFIGURE_DEPENDS *_test.py)
foreach(file ${files})
  cmake_path(GET file STEM name)
  string(REGEX REPLACE "_test$" "" name ${name})
  add_test(NAME production_${name} COMMAND /usr/bin/python3 -B ${file} -v)
  # Python also exits with 0 when it has run no test, or has skipped one.
  set_tests_properties(production_${name} PROPERTIES LABELS production COST 40
    PASS_REGULAR_EXPRESSION "\nRan [1-9][0-9]* tests? in [0-9.]+s\n\nOK\n"
    ENVIRONMENT TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endforeach()
# The sanitizers run these too. Those that need root are skipped without it.
set(fault_tests backup_faults cell_faults corruption_faults crash_faults disk_faults
    examples limit_faults network_faults node_faults reader_faults reshard_faults
    security_faults)
list(TRANSFORM fault_tests PREPEND production_)
set_tests_properties(${fault_tests} PROPERTIES
  LABELS faults COST 70 SKIP_RETURN_CODE 77)
if(TRIREME_SANITIZE)
  set_tests_properties(${fault_tests} PROPERTIES PROCESSORS 2 TIMEOUT 3600
    ENVIRONMENT_MODIFICATION TRIREME_SLOWDOWN=set:10)
endif()
foreach(release ${TRIREME_RELEASES})
  add_test(NAME stored_release_${release} COMMAND /usr/bin/python3 -B
    ${CMAKE_CURRENT_SOURCE_DIR}/stored_release_check.py ${release})
  set_tests_properties(stored_release_${release} PROPERTIES LABELS stored COST 20
    ENVIRONMENT TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endforeach()
if(TRIREME_ALL_TESTS)
  add_test(NAME object_store_backup COMMAND /usr/bin/python3 -B
    ${CMAKE_CURRENT_SOURCE_DIR}/minio_backup_check.py)
  set_tests_properties(object_store_backup PROPERTIES LABELS faults COST 40
    SKIP_RETURN_CODE 77 ENVIRONMENT TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endif()
# They use the default ports, so each has a network namespace of its own.
foreach(name compose_network dev_addresses)
  add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/tests/compat/isolated
    /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120
    ENVIRONMENT TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endforeach()
set_tests_properties(production_authorization production_backups
  production_busy_backup production_disasters production_tiering
  PROPERTIES COST 60)
