# The console's files and Preact's modules become one source file.
file(GLOB_RECURSE assets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/assets/*)
file(GLOB_RECURSE preact ${DRUMLIN_PREACT}/*.js)  # a release takes its licence notices from a target's inputs
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp
  COMMAND ${CMAKE_COMMAND} -D ASSETS=${CMAKE_CURRENT_SOURCE_DIR}/assets -D PREACT=${DRUMLIN_PREACT}
          -D OUT=${CMAKE_CURRENT_BINARY_DIR}/assets.cpp -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${assets} ${preact} embed.cmake
  COMMENT "Embedding the console"
  VERBATIM)
drumlin_room(NAME console COLD GENERATED ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp DEPS http)
