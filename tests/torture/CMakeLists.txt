# The torture test, which tests/cluster/torture starts
# (docs/internals/testing.md#the-torture-test).
add_library(fault_shim MODULE fault_shim.cc)
target_link_libraries(fault_shim PRIVATE trireme_warnings ${CMAKE_DL_LIBS})
# Python preloads it too, and has no sanitizer's runtime.
target_compile_options(fault_shim PRIVATE -fno-sanitize=all)
# Other programs may have loaded an older C++ library than the compiler's.
target_link_options(fault_shim PRIVATE -fno-sanitize=all -static-libstdc++
                    -static-libgcc LINKER:--exclude-libs,ALL)
set_target_properties(fault_shim PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

add_test(NAME torture_checker
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/checker_test.py -v)
set_tests_properties(torture_checker PROPERTIES
  PASS_REGULAR_EXPRESSION "\nRan [1-9][0-9]* tests? in [0-9.]+s\n\nOK\n")

if(TRIREME_ALL_TESTS)
  add_test(NAME torture_short
    COMMAND ${CMAKE_SOURCE_DIR}/tests/cluster/torture --seed 1 --minutes 0
            --only power_loss,full_disks --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(torture_short PROPERTIES
    LABELS faults PROCESSORS 2 COST 100 SKIP_RETURN_CODE 77)
endif()
