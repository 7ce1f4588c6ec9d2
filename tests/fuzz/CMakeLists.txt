# The fuzz targets (docs/internals/testing.md#fuzzing). ctest runs each NAME_fuzz.cc
# with random inputs, and with the files in corpus/NAME if there are any.
file(GLOB files CONFIGURE_DEPENDS *_fuzz.cc)
add_library(trireme_fuzz_targets OBJECT ${files} input_message.cc
            ../unit/server/base/http/http_wire.cc)
target_link_libraries(trireme_fuzz_targets
  PUBLIC trireme_server trireme_cli trireme_fault_disk GTest::gtest
  PRIVATE trireme_warnings)
trireme_seldom_called(trireme_fuzz_targets)

add_executable(fuzz random_inputs_main.cc)
add_library(trireme_libfuzzer_entry OBJECT EXCLUDE_FROM_ALL libfuzzer_entry.cc)
target_link_libraries(fuzz PRIVATE trireme_warnings trireme_fuzz_targets)
if(TRIREME_FUZZ AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_executable(libfuzzer)
  target_link_options(libfuzzer PRIVATE -fsanitize=fuzzer)
  target_link_libraries(libfuzzer PRIVATE trireme_fuzz_targets
                        trireme_libfuzzer_entry)
endif()

# These targets get fewer than 3,000 inputs, because each takes longer.
set(consume_fuzz_inputs 100)
set(firehose_fuzz_inputs 1500)
set(kinesis_request_fuzz_inputs 2000)
set(record_search_fuzz_inputs 1000)
set(state_transfer_fuzz_inputs 300)
foreach(file ${files})
  cmake_path(GET file STEM name)
  if(NOT ${name}_inputs)
    set(${name}_inputs 3000)
  endif()
  add_test(NAME ${name} COMMAND fuzz ${name} --inputs=${${name}_inputs})
  string(REGEX REPLACE "_fuzz$" "" corpus ${name})
  file(GLOB inputs CONFIGURE_DEPENDS corpus/${corpus}/*)
  if(inputs)
    add_test(NAME ${name}_corpus COMMAND fuzz ${name} ${inputs})
  endif()
endforeach()
