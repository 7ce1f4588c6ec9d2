# What `cmake --install` puts where, and the Debian packages that `cpack` makes
# of it: trireme-server, trireme and libtrireme-client-dev.
include(CMakePackageConfigHelpers)

set(DEBIAN ${PROJECT_SOURCE_DIR}/deploy/debian)

install(TARGETS triremed RUNTIME COMPONENT server)
install(FILES ${DEBIAN}/triremed.service DESTINATION lib/systemd/system
        COMPONENT server)
# By its full name: a prefix has no part in where Debian looks for it.
install(FILES ${DEBIAN}/triremed.default DESTINATION /etc/default
        RENAME triremed COMPONENT server)
install(FILES ${PROJECT_SOURCE_DIR}/deploy/config/zone-a.yaml
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/trireme-server/examples
        COMPONENT server)

install(TARGETS trireme RUNTIME COMPONENT command)

install(TARGETS trireme_client trireme_api_proto EXPORT TriremeClient
        ARCHIVE COMPONENT client)
set(client_headers ${CMAKE_INSTALL_INCLUDEDIR}/trireme)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/client
                  ${PROJECT_BINARY_DIR}/generated/client
        DESTINATION ${client_headers}
        COMPONENT client FILES_MATCHING PATTERN "*.h"
        PATTERN cli EXCLUDE PATTERN examples EXCLUDE)
install(FILES ${PROJECT_SOURCE_DIR}/storage/text/utf8.h
        DESTINATION ${client_headers}/storage/text COMPONENT client)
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
    "Stream broker with the contract of Amazon Kinesis Data Streams")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL server command client)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/AddDuckdb.cmake)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_SERVER_PACKAGE_NAME trireme-server)
set(CPACK_DEBIAN_SERVER_PACKAGE_SHLIBDEPS ON)
# Both programs verify the certificate of S3. libcurl only recommends the CAs.
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "ca-certificates, passwd")
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS trireme)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
    ${DEBIAN}/postinst ${DEBIAN}/prerm ${DEBIAN}/conffiles)
set(CPACK_DEBIAN_COMMAND_PACKAGE_NAME trireme)
set(CPACK_DEBIAN_COMMAND_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_COMMAND_PACKAGE_DEPENDS ca-certificates)
set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME libtrireme-client-dev)
set(CPACK_DEBIAN_CLIENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_CLIENT_PACKAGE_DEPENDS
    "libabsl-dev, libgrpc++-dev, libprotobuf-dev, libssl-dev, libzstd-dev, pkg-config, protobuf-compiler-grpc")
include(CPack)
