# What it needs is installed by tests/compat/install, which ./test --all calls.
add_test(NAME kubernetes_manifest
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/manifest_test.py
    ${CMAKE_BINARY_DIR}/compat/python)
add_test(NAME kubernetes_deployment
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/deployment_test.py -v)
set_tests_properties(kubernetes_deployment PROPERTIES ENVIRONMENT
  "TRIREME_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONPATH=${CMAKE_BINARY_DIR}/compat/python")
