# DRUMLIN_PORTABLE: binaries that need no shared library but glibc's, for releases. What is compiled is the same as
# ever; the linker takes the static archives of Debian's packages, of libstdc++ and of libgcc.
add_link_options(-static-libstdc++ -static-libgcc)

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

foreach(library IN ITEMS DRUMLIN_XXHASH DRUMLIN_ARGON2 DRUMLIN_CJOSE DRUMLIN_JANSSON DRUMLIN_JEMALLOC)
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

add_test(NAME portable COMMAND ${CMAKE_CURRENT_LIST_DIR}/portable/needs $<TARGET_FILE:drumlin>)
set_tests_properties(portable PROPERTIES LABELS check)
