# What it needs is installed by tests/compat/install, which ./test --all calls.
add_test(NAME kubernetes_manifest
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/manifest_test.py
    ${CMAKE_BINARY_DIR}/compat/python)
