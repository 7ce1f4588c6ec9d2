include(GoogleTest)

# Tests change often, so their units are smaller.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 20)

option(TRIREME_ALL_TESTS
       "Also the tests that need more than the build packages (./test --all)" OFF)

# trireme_test(<suite> SOURCES a_test.cc... LIBRARIES lib...): one program, each
# of its test cases a ctest of its own.
function(trireme_test name)
  cmake_parse_arguments(TEST "" "" "SOURCES;LIBRARIES" ${ARGN})
  add_executable(${name} ${TEST_SOURCES})
  target_link_libraries(${name} PRIVATE trireme_warnings GTest::gmock
                        GTest::gtest_main ${TEST_LIBRARIES})
  gtest_discover_tests(${name} DISCOVERY_TIMEOUT 60)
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
if(TRIREME_ALL_TESTS)
  add_subdirectory(compat)
  add_subdirectory(docker)
  add_subdirectory(kubernetes)
endif()
