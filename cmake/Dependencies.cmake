# Outside libraries, all from Debian 12 packages (tools/deps lists them). A room names the ones it
# uses in LIBS; tools/layers.py knows which room may include which library's headers.
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS context json)
find_package(RocksDB CONFIG REQUIRED)
find_package(CapnProto CONFIG REQUIRED)
find_package(CLI11 REQUIRED)

find_library(DRUMLIN_XXHASH xxhash REQUIRED)
find_library(DRUMLIN_ARGON2 argon2 REQUIRED)
find_library(DRUMLIN_JEMALLOC jemalloc REQUIRED)
find_library(DRUMLIN_ISAL isal REQUIRED)
find_library(DRUMLIN_CJOSE cjose REQUIRED)
find_library(DRUMLIN_JANSSON jansson REQUIRED)  # cjose needs it
find_path(DRUMLIN_PREACT preact.js PATHS /usr/share/nodejs/preact/src NO_DEFAULT_PATH REQUIRED)

option(DRUMLIN_PORTABLE "link everything but glibc statically, as releases are" OFF)
if(DRUMLIN_PORTABLE)
  include(Portable)
else()
  find_package(fmt REQUIRED)
  find_package(tomlplusplus REQUIRED)
endif()

option(DRUMLIN_TESTS "tests, the simulator, fuzzers and benchmarks, with the libraries that they need" ON)
if(DRUMLIN_TESTS)
  find_package(GTest REQUIRED)
  find_package(rapidcheck CONFIG REQUIRED)
  find_package(benchmark REQUIRED)
  find_package(pugixml REQUIRED)
endif()
