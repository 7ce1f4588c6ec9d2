# What `cmake --install` puts where, and the Debian packages that `cpack` makes
# of it: trireme-server, trireme, trireme-protos and libtrireme-client-dev.
# The pinned build has no client library, because its users link with their
# system's gRPC.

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
# The files that the manual links to.
foreach(path client/client_class.h client/examples deploy/config
        deploy/docker-compose.node.yml deploy/docker-compose.tls.yml
        deploy/docker-compose.tier.yml
        deploy/kubernetes deploy/monitoring deploy/pinned/packages.txt
        deploy/proxies tests/compat/README.md tests/package/outside)
  cmake_path(GET path PARENT_PATH parent)
  set(source ${PROJECT_SOURCE_DIR}/${path})
  set(place DESTINATION ${DOC}/trireme/${parent} COMPONENT command)
  if(IS_DIRECTORY ${source})
    install(DIRECTORY ${source} ${place} USE_SOURCE_PERMISSIONS
            PATTERN __pycache__ EXCLUDE)
  else()
    install(FILES ${source} ${place})
  endif()
endforeach()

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
install(DIRECTORY ${PROJECT_SOURCE_DIR}/client/python
                  ${PROJECT_SOURCE_DIR}/client/go
        DESTINATION ${DOC}/trireme-protos/client COMPONENT protos
        PATTERN __pycache__ EXCLUDE PATTERN testdata EXCLUDE)

# Each program gets its own copy of the libraries, so that the two packages can
# be upgraded separately.
function(trireme_bundle component program package)
  install(CODE "execute_process(COMMAND /usr/bin/python3 -B
    [[${PROJECT_SOURCE_DIR}/deploy/pinned/bundle.py]] [[${PROJECT_BINARY_DIR}]]
    \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}\" ${program} ${package}
    ${PROJECT_VERSION} COMMAND_ERROR_IS_FATAL ANY)" COMPONENT ${component})
endfunction()

set(components server command protos)
set(packages trireme-server trireme trireme-protos)
if(TRIREME_PINNED)
  trireme_bundle(server triremed trireme-server)
  trireme_bundle(command trireme trireme)
  file(STRINGS ${TRIREME_PINNED}/pinned.txt glibc REGEX "^sysroot")
  string(REGEX REPLACE ".*=(.*)" ", libc6 (>= \\1)" glibc ${glibc})
else()
  include(ClientPackage)
  list(APPEND components client)
  list(APPEND packages libtrireme-client-dev)
  set(CPACK_DEBIAN_SERVER_PACKAGE_SHLIBDEPS ON)
  set(CPACK_DEBIAN_COMMAND_PACKAGE_SHLIBDEPS ON)
endif()
foreach(component package IN ZIP_LISTS components packages)
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${DOC}/${package}
          RENAME copyright COMPONENT ${component})
  string(TOUPPER ${component} component)
  set(CPACK_DEBIAN_${component}_PACKAGE_NAME ${package})
endforeach()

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
# Both programs verify the certificate of S3. libcurl only recommends the CAs.
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS
    "ca-certificates, libstdc++6, passwd, tzdata${glibc}")
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS trireme)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
    ${DEBIAN}/postinst ${DEBIAN}/prerm ${DEBIAN}/conffiles)
set(CPACK_DEBIAN_COMMAND_DESCRIPTION "The command-line client trireme.")
set(CPACK_DEBIAN_COMMAND_PACKAGE_DEPENDS "ca-certificates${glibc}")
set(CPACK_DEBIAN_PROTOS_DESCRIPTION
  "The .proto files of the gRPC API, and the Python and Go libraries.")
# It has the protos of google/protobuf, which ours import.
set(CPACK_DEBIAN_PROTOS_PACKAGE_RECOMMENDS libprotobuf-dev)
set(CPACK_DEBIAN_PROTOS_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_CLIENT_DESCRIPTION "The C++ client library and its headers.")
set(CPACK_DEBIAN_CLIENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_CLIENT_PACKAGE_DEPENDS
    "libabsl-dev, libgrpc++-dev, libprotobuf-dev, libssl-dev, libzstd-dev, pkg-config, protobuf-compiler-grpc")
include(CPack)
