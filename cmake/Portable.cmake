# DRUMLIN_PORTABLE: binaries that need no shared library but glibc's, for releases. The linker takes the static
# archives of Debian's packages, of libstdc++ and of libgcc.
add_link_options(-static-libstdc++ -static-libgcc LINKER:--gc-sections)

# Cold rooms are half of our code, and two fifths smaller this way. They cannot use the precompiled header then, so
# other builds keep -O1. With -Os, GCC aligns functions only for this flag.
if(DRUMLIN_COLD_FLAGS AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(DRUMLIN_COLD_FLAGS -Os -fmin-function-alignment=16)
  set(CMAKE_PCH_WARN_INVALID OFF)
endif()

# These two have no archive, but headers that contain the whole implementation.
add_library(drumlin_fmt STATIC ${CMAKE_CURRENT_LIST_DIR}/portable/fmt.cpp)
target_compile_definitions(drumlin_fmt PUBLIC FMT_SHARED)  # as the package says it: ccache then knows all objects
add_library(fmt::fmt ALIAS drumlin_fmt)
add_library(drumlin_toml STATIC ${CMAKE_CURRENT_LIST_DIR}/portable/toml.cpp)
target_compile_definitions(drumlin_toml PUBLIC TOML_HEADER_ONLY=0)
add_library(tomlplusplus::tomlplusplus ALIAS drumlin_toml)

# `files` with every shared library replaced by the archive beside it: libz.so, libkj-0.9.2.so -> libz.a, libkj.a.
function(drumlin_archives out files)
  set(archives)
  foreach(file IN LISTS files)
    string(REGEX REPLACE "(-[0-9.]+)?\\.so[0-9.]*$" ".a" archive "${file}")
    if(EXISTS ${archive})
      set(file ${archive})
    endif()
    list(APPEND archives ${file})
  endforeach()
  set(${out} "${archives}" PARENT_SCOPE)
endfunction()

foreach(library IN ITEMS DRUMLIN_XXHASH DRUMLIN_ARGON2 DRUMLIN_CJOSE DRUMLIN_JANSSON DRUMLIN_JEMALLOC DRUMLIN_BZ2)
  drumlin_archives(${library} "${${library}}")
endforeach()
get_directory_property(packages IMPORTED_TARGETS)
foreach(package IN LISTS packages)
  get_target_property(configurations ${package} IMPORTED_CONFIGURATIONS)
  set(properties INTERFACE_LINK_LIBRARIES IMPORTED_LOCATION)
  foreach(configuration IN LISTS configurations)
    list(APPEND properties IMPORTED_LOCATION_${configuration})
  endforeach()
  foreach(property IN LISTS properties)
    get_target_property(files ${package} ${property})
    if(files)
      drumlin_archives(files "${files}")
      set_target_properties(${package} PROPERTIES ${property} "${files}")
    endif()
  endforeach()
endforeach()

# Rooms name these two as the linker does.
foreach(name IN ITEMS lz4 zstd)
  add_library(${name} INTERFACE IMPORTED)
  target_link_libraries(${name} INTERFACE ${name}::${name})
endforeach()

# drumlin_compile_source(<script> <source package> <version> <files> ...)
#
# Target <script>_archives makes the files, in portable/. The version is a part of the command, which therefore runs
# again after an upgrade. packaging/libraries.py reads the versions from portable/sources.txt.
set(portable ${PROJECT_BINARY_DIR}/portable)
file(WRITE ${portable}/sources.txt "")
function(drumlin_compile_source script package version)
  set(scripts ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/portable)
  list(TRANSFORM ARGN PREPEND ${portable}/${package}/)
  add_custom_command(OUTPUT ${ARGN}
    COMMAND ${CMAKE_COMMAND} -E env CC=${CMAKE_C_COMPILER} AR=${CMAKE_AR} MACHINE=${CMAKE_SYSTEM_PROCESSOR}
            ${scripts}/${script} ${version} ${portable}/${package}
    DEPENDS ${scripts}/${script}
    COMMENT "Compiling ${package} ${version} from Debian's source package" VERBATIM)
  add_custom_target(${script}_archives DEPENDS ${ARGN})
  file(APPEND ${portable}/sources.txt "${package} ${version}\n")
endfunction()

# ISA-L has no archive, so one is compiled from the source of the installed package.
execute_process(COMMAND dpkg-query --show "--showformat=\${source:Version}" libisal-dev
  OUTPUT_VARIABLE isal_version RESULT_VARIABLE isal_unknown)
if(isal_unknown)
  message(FATAL_ERROR "DRUMLIN_PORTABLE needs Debian's package libisal-dev; run tools/deps")
endif()
drumlin_compile_source(isal libisal ${isal_version} libisal.a)
add_library(isal::isal STATIC IMPORTED)
set_target_properties(isal::isal PROPERTIES IMPORTED_LOCATION ${portable}/libisal/libisal.a)
add_dependencies(isal::isal isal_archives)
set(DRUMLIN_ISAL isal::isal)

# Only the archives are newer than the system's. OpenSSL 3 keeps its ABI, so the objects stay those of every other build.
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/portable/source openssl --version trixie
  OUTPUT_VARIABLE openssl_version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
drumlin_compile_source(openssl openssl ${openssl_version} libcrypto.a libssl.a)
set_target_properties(OpenSSL::Crypto PROPERTIES IMPORTED_LOCATION ${portable}/openssl/libcrypto.a)
set_target_properties(OpenSSL::SSL PROPERTIES IMPORTED_LOCATION ${portable}/openssl/libssl.a)
add_dependencies(OpenSSL::Crypto openssl_archives)

add_test(NAME portable COMMAND ${CMAKE_CURRENT_LIST_DIR}/portable/needs $<TARGET_FILE:drumlin>)
set_tests_properties(portable PROPERTIES LABELS check)
