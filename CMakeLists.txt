cmake_minimum_required(VERSION 4.4)
project(drumlin VERSION 0.2.0 LANGUAGES C CXX)

# Every room is one static library made by drumlin_room() (cmake/Rooms.cmake); its DEPS are the only
# rooms it may include, which tools/layers.py checks against the sources.
list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(Toolchain)
include(Batches)
include(Dependencies)
include(Precompiled)
include(Coverage)
include(Rooms)

enable_testing()

# Bottom to top; a room may only depend on rooms listed before it.
set(DRUMLIN_ROOMS
  base runtime observe schema raft wal kv coding bodies drives rpc txn shard auth encryption lifecycle feed http proxy client backup store replica salvage placement router
  tls site xml tar notify tracing oidc identity iam audit console s3 api setup minio transfer remote membership node host cli server)
foreach(room IN LISTS DRUMLIN_ROOMS)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/src/${room}/CMakeLists.txt)
    add_subdirectory(src/${room})
  endif()
endforeach()

if(DRUMLIN_TESTS OR DRUMLIN_SIMULATOR)
  add_subdirectory(sim)
endif()
if(DRUMLIN_TESTS)
  foreach(dir IN ITEMS bench tests fuzz)
    add_subdirectory(${dir})
  endforeach()
endif()
include(Install)
