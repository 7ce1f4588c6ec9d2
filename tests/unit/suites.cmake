# ctest includes this file. It adds a test for each suite of the program ${program},
# because loading a program's shared libraries takes longer than most test cases.
cmake_path(GET program FILENAME name)
execute_process(COMMAND ${program} --gtest_list_tests
                OUTPUT_VARIABLE listing RESULT_VARIABLE failure)
if(NOT failure EQUAL 0)
  add_test(${name}_NOT_BUILT ${name}_NOT_BUILT)
endif()
string(REGEX MATCHALL "\n[A-Za-z0-9_/]+\\." suites "\n${listing}")
foreach(line ${suites})
  string(REGEX REPLACE "[\n.]" "" suite ${line})
  add_test(${suite} ${program} --gtest_filter=${suite}.*)
  set_tests_properties(${suite} PROPERTIES TIMEOUT 1800)
endforeach()
