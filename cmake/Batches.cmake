# Several files of a target compiled as one (a "unity build"): a clean build takes a third of the time, because headers
# and templates are compiled once for all files of a batch. Names in the unnamed namespaces of one target must differ.
#
# CMake's own batches name their files by absolute paths, so the compiler cache would not recognise another clone.
#
# A change of one file compiles its whole batch. So the files named in build/<preset>/alone.txt, one path from the top
# of the tree a line, are compiled by themselves: tools/test writes those that are being worked on.
option(DRUMLIN_UNITY "compile several files as one" ON)
# Files of a batch, at most. Each batch instantiates the same containers and records again, so the server and the
# simulator, which every newcomer builds, have large ones. Tests have small ones, which are quicker to rebuild.
set(DRUMLIN_SERVER_BATCH 52)
set(DRUMLIN_BATCH 14)

if(DRUMLIN_UNITY)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options(-Wno-subobject-linkage)  # GCC takes the files of a batch for headers
  endif()
  set(alone_file ${CMAKE_BINARY_DIR}/alone.txt)
  if(NOT EXISTS ${alone_file})
    file(TOUCH ${alone_file})
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${alone_file})
  file(STRINGS ${alone_file} DRUMLIN_ALONE)
endif()

# drumlin_batches(<variable> <target> <sources> ...)
#
# Sets the variable to the files to compile. The batches have equal sizes, and do not depend on which sources are
# compiled alone.
function(drumlin_batches out target)
  if(NOT DRUMLIN_UNITY)
    set(${out} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(folder MATCHES "^(src/|sim$)")
    set(DRUMLIN_BATCH ${DRUMLIN_SERVER_BATCH})
  endif()
  list(LENGTH ARGN total)
  math(EXPR batches "(${total} + ${DRUMLIN_BATCH} - 1) / ${DRUMLIN_BATCH}")
  set(units)
  set(count 0)
  foreach(source IN LISTS ARGN)
    math(EXPR batch "${count} * ${batches} / ${total}")
    math(EXPR count "${count} + 1")
    get_filename_component(source ${source} ABSOLUTE)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    if(path IN_LIST DRUMLIN_ALONE)
      list(APPEND units ${source})
    else()
      string(APPEND includes_${batch} "#include \"${path}\"\n")
    endif()
  endforeach()
  foreach(batch RANGE ${batches})
    if(includes_${batch})
      set(unit ${CMAKE_CURRENT_BINARY_DIR}/batches/${target}_${batch}.cpp)
      file(CONFIGURE OUTPUT ${unit} CONTENT "${includes_${batch}}" @ONLY)
      list(APPEND units ${unit})
    endif()
  endforeach()
  set(${out} ${units} PARENT_SCOPE)
endfunction()
