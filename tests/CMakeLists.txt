include(GoogleTest)

option(TRIREME_ALL_TESTS
       "Also the tests that need more than the build packages (./test --all)" OFF)

# trireme_test(<suite> SOURCES a_test.cc... LIBRARIES lib...): one program.
function(trireme_test name)
  cmake_parse_arguments(TEST "" "" "SOURCES;LIBRARIES" ${ARGN})
  add_executable(${name} ${TEST_SOURCES})
  target_link_libraries(${name} PRIVATE trireme_warnings GTest::gmock
                        GTest::gtest_main ${TEST_LIBRARIES})
  target_compile_definitions(${name} PRIVATE
    TRIREME_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endfunction()

# For tests that are compiled without optimization, which is quickest.
trireme_common_headers(trireme_test_headers <gmock/gmock.h> <gtest/gtest.h>)
target_link_libraries(trireme_test_headers PRIVATE GTest::gmock)
target_compile_options(trireme_test_headers PRIVATE $<$<CONFIG:Release>:-O0>)
function(trireme_unoptimized)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O0>)
    target_precompile_headers(${target} REUSE_FROM trireme_test_headers)
  endforeach()
endfunction()

add_library(trireme_free_ports STATIC free_ports.cc)
target_link_libraries(trireme_free_ports PRIVATE trireme_warnings)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS releases.txt)
file(STRINGS releases.txt TRIREME_RELEASES REGEX "^[0-9]")
list(TRANSFORM TRIREME_RELEASES REPLACE " .*" "")

add_subdirectory(sim)
add_subdirectory(unit)
add_subdirectory(tidy)
add_subdirectory(docs)
add_subdirectory(fuzz)
add_subdirectory(bench EXCLUDE_FROM_ALL)
add_subdirectory(cluster)
add_subdirectory(production)
add_subdirectory(torture)
add_test(NAME package_install COMMAND /usr/bin/python3 -B
  ${CMAKE_CURRENT_SOURCE_DIR}/package/install_test.py ${PROJECT_BINARY_DIR})
add_test(NAME release_stages COMMAND /usr/bin/python3 -B
  ${CMAKE_CURRENT_SOURCE_DIR}/release_test.py)
# tests/package/run builds this program on its own. The linter needs its flags.
add_library(package_outside OBJECT EXCLUDE_FROM_ALL package/outside/main.cc
            package/outside/public_headers.cc)
target_link_libraries(package_outside PRIVATE trireme_client)
if(TRIREME_ALL_TESTS)
  add_subdirectory(compat)
  add_subdirectory(kubernetes)
  add_test(NAME monitoring_alerts COMMAND /usr/bin/python3 -B
    ${CMAKE_CURRENT_SOURCE_DIR}/monitoring/alerts_test.py)
  set_tests_properties(monitoring_alerts PROPERTIES ENVIRONMENT_MODIFICATION
    PATH=path_list_prepend:${CMAKE_BINARY_DIR}/compat/prometheus/usr/bin)
endif()

# The C++ library, for tests/compat and the checked load of tests/production.
add_executable(library_driver compat/libraries/driver.cc)
target_link_libraries(library_driver PRIVATE trireme_client trireme_warnings)
