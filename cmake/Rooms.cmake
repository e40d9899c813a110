# The .cpp files below the folders, sorted, without those that match a pattern.
function(drumlin_find_sources out folders except)
  list(TRANSFORM folders APPEND /*.cpp)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS ${folders})
  list(FILTER except EXCLUDE REGEX "^$")
  if(except)
    file(GLOB_RECURSE excepted ${except})
    list(REMOVE_ITEM found ${excepted})
  endif()
  set(${out} ${found} PARENT_SCOPE)
endfunction()

function(drumlin_libraries_of out rooms)
  list(TRANSFORM rooms REPLACE "/" "_")
  list(TRANSFORM rooms PREPEND drumlin_)
  set(${out} ${rooms} PARENT_SCOPE)
endfunction()

# Compiles files that have a DRUMLIN_RULE (src/base/rule.h) once more, with the switch, for the simulator alone. These
# objects come before the room's library on its command line, so the linker leaves the library's own copies out.
function(drumlin_copy_for_rules target)
  get_property(counted GLOBAL PROPERTY DRUMLIN_COUNTED_OBJECTS)
  if($<TARGET_OBJECTS:${target}> IN_LIST counted)
    # All objects of such a room are linked, and its preset builds only the simulator.
    target_compile_definitions(${target} PRIVATE DRUMLIN_RULE_SWITCHES)
  elseif(DRUMLIN_TESTS OR DRUMLIN_SIMULATOR)
    add_library(${target}_rules OBJECT EXCLUDE_FROM_ALL ${ARGN})
    target_compile_definitions(${target}_rules PRIVATE DRUMLIN_RULE_SWITCHES)
    target_link_libraries(${target}_rules PRIVATE ${target})
    drumlin_use_precompiled(${target}_rules drumlin_headers)
    set_property(GLOBAL APPEND PROPERTY DRUMLIN_RULE_OBJECTS $<TARGET_OBJECTS:${target}_rules>)
  endif()
endfunction()

# drumlin_room(NAME <room> [DEPS <rooms> ...] [LIBS <outside libraries> ...]
#              [FOLDERS ...] [EXCEPT <files> ...] [ALONE <files> ...] [GENERATED <files> ...]
#              [COLD | COLD_FOLDERS <sub-folders> ...] [RULES all | RULES <files> ...])
#
# One room = one static library drumlin_<room>, of all sources below src/<room> or below FOLDERS. DEPS are the rooms
# it may include: tools/layers.py reads these calls and fails on an include that no call names. A slash in NAME
# (kv/api) becomes an underscore in the target. ALONE files are in no batch (Batches.cmake). A COLD room runs
# only at start, in client commands, or for a small share of a simulation, and is optimized less. So are COLD_FOLDERS, which reads and writes of data
# do not run through; they have a batch of their own. RULES: see drumlin_copy_for_rules().
function(drumlin_room)
  cmake_parse_arguments(R "COLD" "NAME" "DEPS;LIBS;FOLDERS;EXCEPT;ALONE;GENERATED;COLD_FOLDERS;RULES" ${ARGN})
  if(NOT R_RULES STREQUAL all)
    list(APPEND R_ALONE ${R_RULES})
  endif()
  drumlin_libraries_of(target ${R_NAME})
  drumlin_libraries_of(deps "${R_DEPS}")
  if(NOT R_FOLDERS)
    set(R_FOLDERS ${PROJECT_SOURCE_DIR}/src/${R_NAME})
  endif()
  drumlin_find_sources(sources "${R_FOLDERS}" "${R_EXCEPT};${R_ALONE}")
  if(sources)
    # Aligned as with -O2: drumlin-sim --mutant overwrites the first bytes of functions.
    set(cold_flags ${DRUMLIN_COLD_FLAGS} -falign-functions=16)
    set(cold_batches)
    if(R_COLD_FOLDERS)
      drumlin_find_sources(cold "${R_COLD_FOLDERS}" "")
      list(REMOVE_ITEM sources ${cold})
      drumlin_batches(cold_batches ${target}_cold ${cold})
      set_source_files_properties(${cold_batches} PROPERTIES COMPILE_OPTIONS "${cold_flags}")
    endif()
    drumlin_batches(batches ${target} ${sources})
    add_library(${target} STATIC ${batches} ${R_ALONE} ${R_GENERATED} ${cold_batches})
    target_link_libraries(${target} PUBLIC drumlin_flags ${deps} ${R_LIBS})
    drumlin_use_precompiled(${target} drumlin_headers)
    drumlin_count_edges(${target} ${R_NAME})
    if(R_RULES STREQUAL all)
      drumlin_copy_for_rules(${target} ${batches})
    elseif(R_RULES)
      drumlin_copy_for_rules(${target} ${R_RULES})
    endif()
    if(R_COLD)
      target_compile_options(${target} PRIVATE ${cold_flags})
    else()
      set_property(GLOBAL APPEND PROPERTY DRUMLIN_HOT_ROOMS ${target})
    endif()
  else()
    add_library(${target} INTERFACE)
    target_link_libraries(${target} INTERFACE drumlin_flags ${deps} ${R_LIBS})
  endif()
endfunction()

# drumlin_test(NAME <name> DEPS <rooms> ... [LIBS ...] [LABELS core|sim|client|...] [SOURCES ...] [ALSO <files> ...])
#
# One GoogleTest binary, one ctest case (the suite prints its own cases). Without SOURCES it has all sources below its
# folder. LABELS defaults to core. The name of its folder, the room, is a label too.
function(drumlin_test)
  cmake_parse_arguments(T "" "NAME;TIMEOUT" "SOURCES;ALSO;DEPS;LIBS;LABELS;ARGS" ${ARGN})
  drumlin_libraries_of(deps "${T_DEPS}")
  if(NOT T_SOURCES)
    drumlin_find_sources(T_SOURCES ${CMAKE_CURRENT_SOURCE_DIR} "")
  endif()
  drumlin_batches(batches ${T_NAME} ${T_SOURCES} ${T_ALSO})
  add_executable(${T_NAME} ${batches})
  target_link_libraries(${T_NAME} PRIVATE drumlin_flags ${deps} ${T_LIBS} GTest::gtest GTest::gtest_main)
  target_compile_options(${T_NAME} PRIVATE ${DRUMLIN_COLD_FLAGS})
  drumlin_use_precompiled(${T_NAME} drumlin_test_headers)
  add_test(NAME ${T_NAME} COMMAND ${T_NAME} ${T_ARGS} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  if(NOT T_LABELS)
    set(T_LABELS core)
  endif()
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 240)
  endif()
  if(DRUMLIN_SANITIZE)  # some suites then take twenty times as long
    math(EXPR T_TIMEOUT "5 * ${T_TIMEOUT}")
  endif()
  get_filename_component(room ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  set_tests_properties(${T_NAME} PROPERTIES LABELS "${T_LABELS};${room}" TIMEOUT ${T_TIMEOUT} PROCESSORS 2)
endfunction()

# drumlin_schema(<variable for the sources> <room> <file.capnp> ...)
#
# Cap'n Proto schemas of a room; include the result as "<room>/<file>.capnp.h".
function(drumlin_schema out room)
  set(CAPNPC_OUTPUT_DIR ${PROJECT_BINARY_DIR}/generated/${room})
  file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR})
  capnp_generate_cpp(sources headers ${ARGN})
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "-w")
  set(${out} ${sources} PARENT_SCOPE)
endfunction()
