drumlin_room(
  NAME server/config COLD
  DEPS base auth shard xml setup minio node/config host
  LIBS tomlplusplus::tomlplusplus fmt::fmt Boost::json)
drumlin_room(
  NAME server COLD
  DEPS base observe wal bodies/log minio node host server/config cli
  EXCEPT main.cpp allocator_options.cpp offline/commands.cpp config/*
  LIBS fmt::fmt Boost::json)

set(DRUMLIN_COMMIT "$ENV{DRUMLIN_COMMIT}" CACHE STRING "the commit that `drumlin --version` names; empty: ask git")

# Defines kVersion of <room>/version.h, in a library <name>_text, because tests also link code that prints the version.
function(drumlin_version_text name room)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/version.cpp)
  # Runs at each build, but writes the file only when it changes.
  add_custom_target(${name}
    COMMAND ${CMAKE_COMMAND} -D VERSION=${PROJECT_VERSION} -D TREE=${PROJECT_SOURCE_DIR} -D COMMIT=${DRUMLIN_COMMIT}
            -D ROOM=${room} -D OUT=${source} -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/version.cmake
    BYPRODUCTS ${source}
    COMMENT "Determining the commit"
    VERBATIM)
  add_library(${name}_text STATIC ${source})
  add_dependencies(${name}_text ${name})
  target_link_libraries(${name}_text PRIVATE drumlin_flags)
endfunction()
drumlin_version_text(drumlin_version server)
target_link_libraries(drumlin_server PUBLIC drumlin_version_text)

# One batch, so that CLI11 is compiled once.
drumlin_find_sources(commands ${PROJECT_SOURCE_DIR}/src/cli/commands "")
drumlin_batches(batches drumlin_main ${commands} offline/commands.cpp main.cpp)
add_library(drumlin_main STATIC ${batches})
target_compile_options(drumlin_main PRIVATE ${DRUMLIN_COLD_FLAGS})
target_link_libraries(drumlin_main PRIVATE drumlin_server CLI11::CLI11)
drumlin_use_precompiled(drumlin_main drumlin_headers)

# The linker takes each inline function, for the whole program, from the first object that has it. So the fully
# optimized rooms come first, and main() is in a library.
file(CONFIGURE OUTPUT empty.cpp CONTENT "")
add_executable(drumlin ${CMAKE_CURRENT_BINARY_DIR}/empty.cpp)
get_property(hot_rooms GLOBAL PROPERTY DRUMLIN_HOT_ROOMS)
target_link_libraries(drumlin PRIVATE ${hot_rooms} drumlin_main processor_check)
if(DRUMLIN_PORTABLE AND DRUMLIN_MOLD AND NOT CMAKE_CROSSCOMPILING)
  target_link_options(drumlin PRIVATE LINKER:--icf=safe)  # for a smaller image
endif()
# Sanitizers bring their own allocator.
if(NOT DRUMLIN_SANITIZE)
  target_sources(drumlin PRIVATE allocator_options.cpp)
  target_link_libraries(drumlin PRIVATE ${DRUMLIN_JEMALLOC})
endif()
