# cpack runs this before it builds the packages. It adds what `cmake --install`
# leaves out of the server: the Parquet writer, which needs the network, and
# the service's options, which are outside the prefix.
set(deploy ${CMAKE_CURRENT_LIST_DIR}/..)
set(server ${CPACK_TEMPORARY_DIRECTORY}/server)
execute_process(COMMAND ${deploy}/fetch_duckdb ${server}/usr/lib/trireme
                COMMAND_ERROR_IS_FATAL ANY)
configure_file(${deploy}/debian/triremed.default ${server}/etc/default/triremed
               COPYONLY)
