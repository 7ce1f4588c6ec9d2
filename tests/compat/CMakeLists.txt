# Real clients of AWS against triremed, each with servers of its own. What they
# need is installed by tests/compat/install, which ./test --all calls; without it
# they fail.
if(TRIREME_SANITIZE)
  set(compat_default OFF)  # Too slow for what the clients wait for.
else()
  set(compat_default ON)
endif()
option(TRIREME_COMPAT "Tests with the SDKs, the CLI, KCL and KPL of AWS"
       ${compat_default})
if(NOT TRIREME_COMPAT)
  return()
endif()

set(compat_build ${CMAKE_BINARY_DIR}/compat)
# Node looks for packages beside the program.
configure_file(js/client.js ${compat_build}/js/client.js COPYONLY)

set(here ${CMAKE_CURRENT_SOURCE_DIR})

# trireme_compat_test(name [BUSY] [SERVERS flag...] COMMAND program argument...)
# BUSY: it keeps a core busy.
function(trireme_compat_test name)
  cmake_parse_arguments(TEST "BUSY" "" "SERVERS;COMMAND" ${ARGN})
  if(NOT TEST_SERVERS)
    set(TEST_SERVERS --limited)
  endif()
  add_test(NAME compat_${name} COMMAND ${here}/isolated ${here}/run
    --triremed $<TARGET_FILE:triremed> ${TEST_SERVERS} -- ${TEST_COMMAND})
  set_tests_properties(compat_${name} PROPERTIES
    LABELS compat SKIP_RETURN_CODE 77 COST 60)
  if(TEST_BUSY)
    set_tests_properties(compat_${name} PROPERTIES PROCESSORS 2)
  endif()
endfunction()

function(trireme_compat_java name module)
  cmake_parse_arguments(TEST "" "" "SERVERS" ${ARGN})
  trireme_compat_test(${name} BUSY SERVERS ${TEST_SERVERS} COMMAND
    java @${compat_build}/java/${module}/java-arguments ${TEST_UNPARSED_ARGUMENTS})
endfunction()

# Debian's Python has Debian's boto3.
set(python /usr/bin/python3)
set(production SERVERS --production --limited)

trireme_compat_test(aws_cli BUSY ${production} COMMAND ${here}/cli/client)
trireme_compat_test(boto3 ${production} COMMAND ${python} ${here}/python/client.py)
trireme_compat_test(conformance COMMAND
  ${python} ${here}/python/conformance.py ${compat_build}/python)
trireme_compat_test(glue_catalog COMMAND
  ${python} ${here}/python/glue_catalog.py ${compat_build}/python)
# Skipped where there is no MinIO.
add_test(NAME compat_channels
  COMMAND ${here}/isolated ${here}/channels ${python} ${CMAKE_BINARY_DIR})
set_tests_properties(compat_channels PROPERTIES
  LABELS compat SKIP_RETURN_CODE 77)
add_test(NAME compat_parquet
  COMMAND ${here}/isolated ${python} -B ${here}/python/parquet.py -v)
set_tests_properties(compat_parquet PROPERTIES
  LABELS compat SKIP_RETURN_CODE 77 COST 60 ENVIRONMENT
  "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/production:${compat_build}/python")

add_test(NAME compat_crowded
  COMMAND ${here}/isolated ${python} -B ${here}/python/crowded.py -v)
set_tests_properties(compat_crowded PROPERTIES
  LABELS compat SKIP_RETURN_CODE 77 COST 60 ENVIRONMENT
  "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/production"
  ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${compat_build}/python/duckdb_cli)
set_tests_properties(compat_parquet compat_crowded PROPERTIES PROCESSORS 2)

add_test(NAME compat_proxies
  COMMAND ${here}/isolated ${python} -B ${here}/proxies_test.py -v)
set_tests_properties(compat_proxies PROPERTIES
  LABELS compat SKIP_RETURN_CODE 77 COST 40 ENVIRONMENT
  "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PROXIES=${compat_build}/proxies;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/production")

foreach(name clients conformance pipelines)
  add_test(NAME compat_firehose_${name}
    COMMAND ${here}/isolated ${python} -B ${here}/firehose/${name}_test.py -v)
  set_tests_properties(compat_firehose_${name} PROPERTIES
    LABELS compat SKIP_RETURN_CODE 77 COST 40 ENVIRONMENT
    "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/production:${here}:${compat_build}/python")
endforeach()

foreach(name administration readers records streams)
  add_test(NAME compat_console_${name}
    COMMAND ${here}/console/run ${name}_test.py -v)
  set_tests_properties(compat_console_${name} PROPERTIES
    LABELS compat SKIP_RETURN_CODE 77 COST 50
    ENVIRONMENT TRIREME_BUILD=${CMAKE_BINARY_DIR})
endforeach()

# trireme_grpc_test(name script argument...)
function(trireme_grpc_test name script)
  add_test(NAME compat_${name}
    COMMAND ${here}/isolated ${python} -B ${here}/${script} -v ${ARGN})
  set_tests_properties(compat_${name} PROPERTIES
    LABELS compat SKIP_RETURN_CODE 77 COST 40 ENVIRONMENT
    "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};GRPC_TOOLS=${compat_build}/grpc;PROXIES=${compat_build}/proxies;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/production:${here}")
endfunction()
trireme_grpc_test(grpc_protos grpc/protos.py)
trireme_grpc_test(libraries_python libraries/python_test.py)
trireme_grpc_test(libraries_python_batches libraries/python_batches_test.py)
trireme_grpc_test(libraries_python_programs libraries/python_programs_test.py)
trireme_grpc_test(libraries_python_workers libraries/python_workers_test.py)
trireme_grpc_test(libraries_packages libraries/packages_test.py)
trireme_grpc_test(libraries_pipelining libraries/pipelining_test.py)
trireme_grpc_test(libraries_reading libraries/reading_test.py
  TierDownTest ReadersTest)
trireme_grpc_test(libraries_consuming libraries/consuming_test.py)
trireme_grpc_test(libraries_producers libraries/producers_test.py)
trireme_grpc_test(libraries_faults libraries/scenarios_test.py
  NodeFaultsTest ThrottlingTest)
trireme_grpc_test(libraries_groups libraries/scenarios_test.py GroupsTest)
trireme_grpc_test(libraries_networks libraries/scenarios_test.py
  ProxyTest WrongClusterTest ReplacedClusterTest ClientCertificatesTest)
trireme_grpc_test(libraries_recovery libraries/scenarios_test.py
  WrongClockTest RestoreTest)
set_property(TEST compat_libraries_networks compat_libraries_recovery
  APPEND PROPERTY LABELS slow)

# trireme_compat_script(name script argument...): it starts its own cluster.
function(trireme_compat_script name script)
  add_test(NAME compat_${name}
    COMMAND ${here}/isolated ${python} -B ${here}/${script} -v ${ARGN})
  set_tests_properties(compat_${name} PROPERTIES
    LABELS compat SKIP_RETURN_CODE 77 COST 60 ENVIRONMENT
    "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};COMPAT_BUILD=${compat_build};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/production")
endfunction()
trireme_compat_script(kcl_multilang kcl/multilang_test.py)
trireme_compat_script(lambda_python lambda/runtimes_test.py
  PythonTest PowertoolsTest)
trireme_compat_script(lambda_go lambda/runtimes_test.py GoTest)
trireme_compat_script(lambda_java lambda/runtimes_test.py JavaTest)
trireme_compat_script(lambda_mapping lambda/mapping_test.py)
trireme_compat_script(lambda_failures lambda/failures_test.py)
trireme_compat_script(lambda_record_age lambda/record_age_test.py)
trireme_compat_script(lambda_chaos_order lambda/chaos_test.py OrderTest)
trireme_compat_script(lambda_chaos_windows lambda/chaos_test.py WindowTest)
trireme_compat_script(lambda_restore lambda/chaos_test.py RestoreTest)
trireme_compat_script(lambda_sales_totals lambda/sales_totals_test.py)

trireme_compat_test(javascript_h2c COMMAND node ${compat_build}/js/client.js)
trireme_compat_test(javascript_tls ${production} COMMAND
  node ${compat_build}/js/client.js tls)
trireme_compat_test(go_http1 COMMAND ${compat_build}/go-client)
trireme_compat_test(go_tls ${production} COMMAND ${compat_build}/go-client tls)
trireme_compat_java(java_sync_http1 sdk SdkClient sync)
trireme_compat_java(java_async_h2c sdk SdkClient async)
trireme_compat_java(java_async_tls sdk SdkClient async-tls ${production})
trireme_compat_java(kpl kpl Producer none)
trireme_compat_java(kpl_with_metrics kpl Producer detailed ${production})
trireme_compat_java(schemas kpl Schemas ${production})
trireme_compat_java(schemas_through_streams kpl SchemasThroughStreams)
trireme_compat_test(kcl2 BUSY SERVERS --cells COMMAND
  ${python} ${here}/kcl/takes_over.py ${compat_build}/java/kcl2)
trireme_compat_test(kcl3 BUSY SERVERS --production COMMAND
  ${python} ${here}/kcl/takes_over.py ${compat_build}/java/kcl3)
trireme_compat_test(flink BUSY SERVERS --cells COMMAND
  ${python} ${here}/flink/reads_on.py ${compat_build}/java/flink)
trireme_compat_test(flink_windows BUSY SERVERS --production COMMAND
  ${python} ${here}/flink/windows.py ${compat_build}/java/flink
    ${PROJECT_SOURCE_DIR}/docs/guides/integrations/flink.md)
trireme_compat_test(tier BUSY SERVERS --production --tier COMMAND
  ${python} ${here}/tiered_readers.py ${compat_build}/java)

# tests/release runs these, and CI does not. Each starts several JVMs, which miss
# their deadlines if the others start at the same time.
set(slow compat_kcl2 compat_kcl_multilang compat_flink compat_flink_windows
         compat_tier)
set_property(TEST ${slow} APPEND PROPERTY LABELS slow)
set_property(TEST ${slow} APPEND PROPERTY RESOURCE_LOCK slow_client)
