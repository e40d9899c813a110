# What `cmake --install` puts under its prefix, and the Debian package made from the same files (CPack).
# tools/package builds with the right options and calls both.
set(DRUMLIN_PACKAGING ${PROJECT_SOURCE_DIR}/packaging)
set(CPACK_PACKAGE_CONTACT "the Drumlin developers <drumlin@localhost>")

install(TARGETS drumlin RUNTIME DESTINATION bin)
install(FILES ${DRUMLIN_PACKAGING}/drumlin.toml DESTINATION share/drumlin)
install(FILES ${DRUMLIN_PACKAGING}/monitoring/alerts.yml ${DRUMLIN_PACKAGING}/monitoring/grafana.json
  DESTINATION share/drumlin/monitoring)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/drumlin)
# The manual, under the names by which alerts and help texts refer to it, and the programs that it explains.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs ${PROJECT_SOURCE_DIR}/examples DESTINATION share/doc/drumlin
  PATTERN __pycache__ EXCLUDE)
# Notices and versions of the libraries inside a portable binary; tools/package writes them.
install(FILES ${PROJECT_BINARY_DIR}/libraries/drumlin/copyright ${PROJECT_BINARY_DIR}/libraries/drumlin/libraries.cdx.json
  DESTINATION share/doc/drumlin OPTIONAL)

# The prefix is known only now, so these are made during the installation.
set(DRUMLIN_INSTALLED ${PROJECT_BINARY_DIR}/installed)
configure_file(${DRUMLIN_PACKAGING}/install.cmake.in ${DRUMLIN_INSTALLED}/install.cmake @ONLY)
install(SCRIPT ${DRUMLIN_INSTALLED}/install.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME drumlin)
set(CPACK_PACKAGE_VENDOR "the Drumlin developers")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "strongly consistent, S3-compatible object store")
set(CPACK_PACKAGE_DESCRIPTION
"Drumlin keeps objects on one node or on a cluster of nodes and speaks S3.
A write is answered once a majority of replicas has it on disk, and a read
sees every write that was answered before.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  ${DRUMLIN_PACKAGING}/debian/postinst ${DRUMLIN_PACKAGING}/debian/prerm ${DRUMLIN_PACKAGING}/debian/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
