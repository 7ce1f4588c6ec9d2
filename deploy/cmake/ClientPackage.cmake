# Installs the C++ client library, its headers and its CMake package.
include(CMakePackageConfigHelpers)

install(TARGETS trireme_client trireme_api_proto EXPORT TriremeClient
        ARCHIVE COMPONENT client)
set(client_headers ${CMAKE_INSTALL_INCLUDEDIR}/trireme)
file(GLOB public_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/client/*.h)
install(FILES ${public_headers} DESTINATION ${client_headers}/client
        COMPONENT client)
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
