file(GLOB descriptions CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/openapi/*.json)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/descriptions.cpp
  COMMAND ${CMAKE_COMMAND} -D OUT=${CMAKE_CURRENT_BINARY_DIR}/descriptions.cpp
          -P ${CMAKE_CURRENT_SOURCE_DIR}/openapi/embed.cmake
  DEPENDS ${descriptions} openapi/embed.cmake
  COMMENT "Embedding the descriptions of the API"
  VERBATIM)
drumlin_room(
  NAME api COLD_FOLDERS access admin archive browser lifecycle openapi
    GENERATED ${CMAKE_CURRENT_BINARY_DIR}/descriptions.cpp
  DEPS base runtime observe schema http auth lifecycle shard feed store identity audit console xml
  LIBS Boost::json)
