if(TRIREME_ALL_TESTS)
  # The first run builds the release.
  foreach(release ${TRIREME_RELEASES})
    add_test(NAME upgrade_from_${release}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/upgrade ${release} ${CMAKE_BINARY_DIR})
    set_tests_properties(upgrade_from_${release} PROPERTIES
      LABELS upgrade RUN_SERIAL TRUE TIMEOUT 1800)
  endforeach()
endif()
