# Three real processes on loopback, their faults, and the check of what clients
# were told against what is stored.
add_library(trireme_cluster_processes STATIC
  cluster_process.cc
  group_workers.cc
  history.cc
  load.cc
  small_disk.cc
  zone_networks.cc
)
target_link_libraries(trireme_cluster_processes
  PUBLIC trireme_client trireme_storage
  PRIVATE trireme_warnings trireme_free_ports)
target_compile_definitions(trireme_cluster_processes PUBLIC
  TRIREME_PATH="$<TARGET_FILE:trireme>"
  TRIREMED_PATH="$<TARGET_FILE:triremed>"
  GROUP_WORKER_PATH="$<TARGET_FILE:group_worker>")
add_dependencies(trireme_cluster_processes trireme triremed group_worker)

add_executable(group_worker group_worker.cc)
target_link_libraries(group_worker PRIVATE trireme_warnings trireme_client)

# Each test has three processes, on ports of its own.
add_executable(cluster_test
  access_test.cc
  balance_test.cc
  backup_test.cc
  cell_test.cc
  channel_test.cc
  consumer_group_test.cc
  consumer_test.cc
  crash_test.cc
  damage_test.cc
  encryption_test.cc
  few_files_test.cc
  full_disk_test.cc
  growth_test.cc
  moved_nodes_test.cc
  operator_test.cc
  partition_test.cc
  producer_backlog_test.cc
  queue_test.cc
  replace_test.cc
  reshard_test.cc
  resource_limits_test.cc
  service_test.cc
  startup_test.cc
  subscribers_test.cc
  verify_test.cc
)
target_link_libraries(cluster_test PRIVATE trireme_warnings GTest::gmock
                      GTest::gtest_main trireme_cluster_processes
                      trireme_free_ports nlohmann_json::nlohmann_json)
target_compile_definitions(cluster_test PRIVATE
  COMPOSE_PATH="${CMAKE_SOURCE_DIR}/deploy/docker-compose.yml")
# They start first, because smaller tests would take every slot that becomes free.
set(cluster_limits PROCESSORS 2 COST 70 TIMEOUT 180)
if(TRIREME_SANITIZE STREQUAL "thread")
  set(cluster_limits PROCESSORS 4 COST 70 TIMEOUT 900)
elseif(TRIREME_SANITIZE)
  set(cluster_limits PROCESSORS 2 COST 70 TIMEOUT 600)
endif()
gtest_discover_tests(cluster_test DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS cluster ${cluster_limits})

if(TRIREME_ALL_TESTS)
  # Skipped where there is no MinIO.
  add_test(NAME object_store_backup
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/object_store_backup ${CMAKE_BINARY_DIR})
  set_tests_properties(object_store_backup PROPERTIES
    LABELS cluster ${cluster_limits} SKIP_RETURN_CODE 77)
  # The first run builds the release.
  add_test(NAME upgrade
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/upgrade ${CMAKE_BINARY_DIR})
  set_tests_properties(upgrade PROPERTIES
    LABELS upgrade RUN_SERIAL TRUE TIMEOUT 1800)
endif()

# The programs of client/examples.
add_executable(examples_test examples_test.cc)
target_link_libraries(examples_test PRIVATE trireme_warnings GTest::gmock
                      GTest::gtest_main trireme_cluster_processes
                      nlohmann_json::nlohmann_json PkgConfig::SQLITE)
target_compile_definitions(examples_test PRIVATE
  AD_CONVERSION_PATH="$<TARGET_FILE:ad_conversion>"
  ORDER_ENRICHMENT_PATH="$<TARGET_FILE:order_enrichment>")
add_dependencies(examples_test ad_conversion order_enrichment)
gtest_discover_tests(examples_test DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS cluster ${cluster_limits})

# cluster_soak --minutes 10 [--seed S]; not in ctest.
add_executable(cluster_soak soak/cluster_soak.cc)
target_link_libraries(cluster_soak PRIVATE trireme_warnings PkgConfig::CLI11
                      trireme_cluster_processes)

# cluster_test is optimized, because its checks must keep up with the load.
trireme_seldom_called(examples_test group_worker cluster_soak)
