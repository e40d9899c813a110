set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
file(READ openapi.json DRUMLIN_OPENAPI)
configure_file(openapi.cpp.in openapi.cpp @ONLY)
drumlin_room(
  NAME api
  GENERATED ${CMAKE_CURRENT_BINARY_DIR}/openapi.cpp
  DEPS base runtime observe http auth shard feed store identity audit console
  LIBS Boost::json)
