if(TRIREME_ALL_TESTS)
  # The first run builds the release.
  add_test(NAME upgrade
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/upgrade ${CMAKE_BINARY_DIR})
  set_tests_properties(upgrade PROPERTIES
    LABELS upgrade RUN_SERIAL TRUE TIMEOUT 1800)
endif()
