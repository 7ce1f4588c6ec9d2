# What `cmake --install` puts where, and the Debian packages that `cpack` makes
# of it: trireme-server, trireme, trireme-protos and libtrireme-client-dev.
include(CMakePackageConfigHelpers)

set(DEBIAN ${PROJECT_SOURCE_DIR}/deploy/debian)

install(TARGETS triremed RUNTIME COMPONENT server)
install(FILES ${DEBIAN}/triremed.service DESTINATION lib/systemd/system
        COMPONENT server)
# Nothing is installed outside the prefix. FinishPackages.cmake adds the
# package's /etc/default/triremed.
set(DOC ${CMAKE_INSTALL_DATADIR}/doc)
install(FILES ${PROJECT_SOURCE_DIR}/deploy/config/node.yaml
              ${PROJECT_SOURCE_DIR}/deploy/config/zone-a.yaml
              ${PROJECT_SOURCE_DIR}/deploy/config/zone-b.yaml
              ${PROJECT_SOURCE_DIR}/deploy/config/zone-c.yaml
              ${DEBIAN}/triremed.default
        DESTINATION ${DOC}/trireme-server/examples COMPONENT server)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/deploy/monitoring
        DESTINATION ${DOC}/trireme-server/examples COMPONENT server)

install(TARGETS trireme RUNTIME COMPONENT command)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${DOC}/trireme
        COMPONENT command PATTERN generate EXCLUDE)
install(FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/CHANGELOG.md
        DESTINATION ${DOC}/trireme COMPONENT command)

# The programs produce their man pages and completion scripts. That happens at
# installation, so that it works whichever targets were built.
set(SHARE ${PROJECT_BINARY_DIR}/share)
foreach(component server command)
  install(CODE "execute_process(COMMAND /usr/bin/python3 -B
    [[${PROJECT_SOURCE_DIR}/docs/reference/generate/man_pages.py]]
    [[${CMAKE_RUNTIME_OUTPUT_DIRECTORY}]] [[${SHARE}/man1]]
    COMMAND_ERROR_IS_FATAL ANY)" COMPONENT ${component})
endforeach()
install(FILES ${SHARE}/man1/triremed.1.gz
        DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT server)
install(DIRECTORY ${SHARE}/man1 DESTINATION ${CMAKE_INSTALL_MANDIR}
        COMPONENT command PATTERN triremed.1.gz EXCLUDE)

function(trireme_install_completion shell directory name)
  install(CODE "execute_process(
    COMMAND [[$<TARGET_FILE:trireme>]] completion ${shell}
    OUTPUT_FILE [[${SHARE}/${name}]] COMMAND_ERROR_IS_FATAL ANY)"
    COMPONENT command)
  install(FILES ${SHARE}/${name}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/${directory} COMPONENT command)
endfunction()
trireme_install_completion(bash bash-completion/completions trireme)
trireme_install_completion(fish fish/vendor_completions.d trireme.fish)
trireme_install_completion(zsh zsh/vendor-completions _trireme)

install(DIRECTORY ${PROJECT_SOURCE_DIR}/proto/trireme/v1
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/trireme COMPONENT protos
        FILES_MATCHING PATTERN "*.proto")
install(DIRECTORY ${PROJECT_SOURCE_DIR}/client/examples/python
                  ${PROJECT_SOURCE_DIR}/client/examples/go
        DESTINATION ${DOC}/trireme-protos/examples COMPONENT protos
        USE_SOURCE_PERMISSIONS PATTERN gen EXCLUDE PATTERN __pycache__ EXCLUDE)

set(components server command protos client)
set(packages trireme-server trireme trireme-protos libtrireme-client-dev)
foreach(component package IN ZIP_LISTS components packages)
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${DOC}/${package}
          RENAME copyright COMPONENT ${component})
  string(TOUPPER ${component} component)
  set(CPACK_DEBIAN_${component}_PACKAGE_NAME ${package})
endforeach()

install(TARGETS trireme_client trireme_api_proto EXPORT TriremeClient
        ARCHIVE COMPONENT client)
set(client_headers ${CMAKE_INSTALL_INCLUDEDIR}/trireme)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/client
                  ${PROJECT_BINARY_DIR}/generated/client
                  ${PROJECT_BINARY_DIR}/generated/storage
        DESTINATION ${client_headers}
        COMPONENT client FILES_MATCHING PATTERN "*.h"
        PATTERN cli EXCLUDE PATTERN examples EXCLUDE)
foreach(header records/aggregated_record records/compressed_record text/utf8)
  cmake_path(GET header PARENT_PATH folder)
  install(FILES ${PROJECT_SOURCE_DIR}/proto/common/${header}.h
          DESTINATION ${client_headers}/proto/common/${folder} COMPONENT client)
endforeach()
get_target_property(api_sources trireme_api_proto SOURCES)
foreach(source ${api_sources})
  string(REPLACE .cc .h header ${source})
  cmake_path(RELATIVE_PATH header BASE_DIRECTORY
             ${PROJECT_BINARY_DIR}/generated OUTPUT_VARIABLE path)
  cmake_path(GET path PARENT_PATH folder)
  install(FILES ${header} DESTINATION ${client_headers}/${folder}
          COMPONENT client)
endforeach()
set(client_package ${CMAKE_INSTALL_LIBDIR}/cmake/TriremeClient)
install(EXPORT TriremeClient NAMESPACE Trireme:: DESTINATION ${client_package}
        FILE TriremeClientTargets.cmake COMPONENT client)
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/TriremeClientConfigVersion.cmake
  COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_SOURCE_DIR}/deploy/cmake/TriremeClientConfig.cmake
              ${PROJECT_BINARY_DIR}/TriremeClientConfigVersion.cmake
        DESTINATION ${client_package} COMPONENT client)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The Trireme project")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY
    "Self-hosted stream broker, compatible with Amazon Kinesis Data Streams")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL ${components})
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/FinishPackages.cmake)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_SERVER_DESCRIPTION "The server triremed, as a systemd service.")
set(CPACK_DEBIAN_SERVER_PACKAGE_SHLIBDEPS ON)
# Both programs verify the certificate of S3. libcurl only recommends the CAs.
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "ca-certificates, passwd, tzdata")
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS trireme)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
    ${DEBIAN}/postinst ${DEBIAN}/prerm ${DEBIAN}/conffiles)
set(CPACK_DEBIAN_COMMAND_DESCRIPTION "The command-line client trireme.")
set(CPACK_DEBIAN_COMMAND_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_COMMAND_PACKAGE_DEPENDS ca-certificates)
set(CPACK_DEBIAN_PROTOS_DESCRIPTION "The .proto files of the gRPC API.")
# It has the protos of google/protobuf, which ours import.
set(CPACK_DEBIAN_PROTOS_PACKAGE_RECOMMENDS libprotobuf-dev)
set(CPACK_DEBIAN_PROTOS_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_CLIENT_DESCRIPTION "The C++ client library and its headers.")
set(CPACK_DEBIAN_CLIENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_CLIENT_PACKAGE_DEPENDS
    "libabsl-dev, libgrpc++-dev, libprotobuf-dev, libssl-dev, libzstd-dev, pkg-config, protobuf-compiler-grpc")
include(CPack)
