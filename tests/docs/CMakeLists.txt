# The manual: its links and commands, its generated pages and its examples.
set(python /usr/bin/python3 -B)
set(bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set(docs ${PROJECT_SOURCE_DIR}/docs)

add_test(NAME docs_pages
         COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/pages_test.py -v)
add_test(NAME docs_generated
         COMMAND ${docs}/reference/generate/run --check --bin ${bin})
set_tests_properties(docs_pages docs_generated PROPERTIES LABELS docs
                     ENVIRONMENT TRIREME_BIN=${bin})

# The examples use the AWS CLI, which ./test --all installs.
if(NOT TRIREME_ALL_TESTS)
  return()
endif()
file(GLOB_RECURSE pages CONFIGURE_DEPENDS ${docs}/start/*.md ${docs}/guides/*.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${pages})
foreach(page ${pages})
  file(READ ${page} text)
  string(REGEX REPLACE "<!-- not run: [^\n]*\n *```sh" "" text "${text}")
  if(NOT text MATCHES "```sh\n")
    continue()
  endif()
  cmake_path(GET page STEM name)
  add_test(NAME docs_examples_${name}
           COMMAND ${PROJECT_SOURCE_DIR}/tests/compat/isolated ${python}
                   ${CMAKE_CURRENT_SOURCE_DIR}/run_examples.py ${bin} ${page})
  set_tests_properties(docs_examples_${name} PROPERTIES LABELS docs COST 20
                       SKIP_RETURN_CODE 77)
endforeach()
