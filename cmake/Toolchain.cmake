# Compiler, warnings, sanitizers, ccache and mold: everything that is the same for all targets.
set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan would preprocess every file once more
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_OPTIMIZE_DEPENDENCIES ON)  # a static library does not wait for those that it uses
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

if((CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
   OR (CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "Drumlin needs GCC 16 or clang 22, or a later one, but ${CMAKE_CXX_COMPILER} has version "
    "${CMAKE_CXX_COMPILER_VERSION}. Name another compiler in the variable CXX, and remove ${CMAKE_BINARY_DIR}.")
endif()

# A compiler takes up to 2 GiB, so with many cores the memory decides how many run, also that of a container.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
if(EXISTS /sys/fs/cgroup/memory.max)
  file(STRINGS /sys/fs/cgroup/memory.max limit REGEX "^[0-9]+$")
  if(limit)
    math(EXPR limit "${limit} >> 20")
    if(limit LESS memory_mib)
      set(memory_mib ${limit})
    endif()
  endif()
endif()
math(EXPR compilers "${memory_mib} / 1800")
if(compilers LESS 1)
  set(compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()
# CHECK is always on and does not look at NDEBUG; assert() is not used.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo)
  set(DRUMLIN_COLD_FLAGS -O1)  # for tests, and for rooms that serve no requests: compiles in two thirds of the time
endif()

# GCC collects its garbage too often for files that include Boost: this saves about a tenth of a build.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  add_compile_options(--param=ggc-min-heapsize=786432)
endif()

# GCC is about 6 % faster with the allocator that the server needs anyway. The objects stay the same.
find_library(DRUMLIN_COMPILER_ALLOCATOR libjemalloc.so.2)
if(DRUMLIN_COMPILER_ALLOCATOR AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT CMAKE_CROSSCOMPILING)
  set(launcher LD_PRELOAD=${DRUMLIN_COMPILER_ALLOCATOR} MALLOC_CONF=thp:always,dirty_decay_ms:-1)
endif()

# Compiled files name their sources relative to the tree, and the cache is told so: a clone in another folder and
# another preset with the same flags then share its entries.
# The second path is the first as ccache writes it: objects are the same with and without it.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=../../=)
find_program(DRUMLIN_CCACHE ccache)
if(DRUMLIN_CCACHE)
  list(APPEND launcher CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${DRUMLIN_CCACHE})
endif()
if(launcher)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${launcher})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${launcher})
  unset(launcher)
endif()
find_program(DRUMLIN_MOLD mold)
if(DRUMLIN_MOLD AND NOT CMAKE_CROSSCOMPILING)  # a cross compiler looks for it under another name
  add_link_options(-fuse-ld=mold)
endif()

add_library(drumlin_flags INTERFACE)
target_compile_options(drumlin_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor -Woverloaded-virtual
  -Wimplicit-fallthrough -Wundef -fno-omit-frame-pointer)
target_include_directories(drumlin_flags INTERFACE
  ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR})
# SYSTEM: generated code is not held to our warnings.
target_include_directories(drumlin_flags SYSTEM INTERFACE ${PROJECT_BINARY_DIR}/generated)

# Each new compiler has new warnings, which must not fail a user's build.
if(NOT "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16\\.2|Clang 22)\\."
   OR NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set(CMAKE_COMPILE_WARNING_AS_ERROR OFF)
endif()

# The least processor has a CRC instruction (src/host/processor_check.cpp). Wider ones are picked at run time.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  target_compile_options(drumlin_flags INTERFACE -march=x86-64-v2)
  # GCC's -O2 implies these, and files with -O1 would refuse the precompiled header.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_compile_options(drumlin_flags INTERFACE -munroll-only-small-loops -mvzeroupper)
  endif()
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  # Characters and floating point behave as on x86, because replicas on both must compute the same.
  target_compile_options(drumlin_flags INTERFACE -march=armv8-a+crc -fsigned-char -ffp-contract=off)
endif()

set(DRUMLIN_SANITIZE "" CACHE STRING "address,undefined | thread | empty")
if(DRUMLIN_SANITIZE)
  # Global, so that GoogleTest mains and generated code carry it too.
  add_compile_options(-fsanitize=${DRUMLIN_SANITIZE} -fno-sanitize-recover=all -O1)
  add_link_options(-fsanitize=${DRUMLIN_SANITIZE})
  # With them GCC takes members of <regex> and <functional> for uninitialised; the sanitizers know better.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options(-Wno-maybe-uninitialized)
  endif()
endif()

# Preset fuzz: everything is instrumented for libFuzzer; only the targets of fuzz/ are worth building.
set(DRUMLIN_FUZZ OFF CACHE BOOL "coverage-guided fuzz targets (clang)")
if(DRUMLIN_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
