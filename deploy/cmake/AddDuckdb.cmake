# cpack runs this before it builds the packages. It adds the Parquet writer to
# the server's, so that only packaging needs the network.
execute_process(
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/../fetch_duckdb
          ${CPACK_TEMPORARY_DIRECTORY}/server/usr/lib/trireme
  COMMAND_ERROR_IS_FATAL ANY)
