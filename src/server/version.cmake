# Writes the source of ROOM/version.h, if it would change. Run at each build:
#
#   cmake -D VERSION=0.1.0 -D TREE=DIR -D OUT=FILE [-D COMMIT=TEXT] [-D ROOM=server] -P version.cmake
#
# The commit is that of the environment variable DRUMLIN_COMMIT, else COMMIT, else what git says of TREE. A tree that
# is no checkout of its own, as one from a source archive, has none.
cmake_minimum_required(VERSION 4.4)

set(commit "$ENV{DRUMLIN_COMMIT}")
if(NOT commit)
  set(commit "${COMMIT}")
endif()
if(NOT commit)
  find_program(git git)
  if(git)
    # A container often builds a tree that another user owns, which git refuses to look at otherwise.
    set(ask ${CMAKE_COMMAND} -E env GIT_OPTIONAL_LOCKS=0 ${git} -c safe.directory=* -C ${TREE})
    execute_process(COMMAND ${ask} rev-parse --show-prefix
      RESULT_VARIABLE failed OUTPUT_VARIABLE below OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    # An archive that was unpacked below somebody's checkout is not at that checkout's commit.
    if(NOT failed AND below STREQUAL "")
      execute_process(COMMAND ${ask} describe --always --exclude=* --abbrev=7 --dirty
        OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    endif()
  endif()
endif()

if(commit MATCHES "^([0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f])[0-9a-f]+(-dirty)?$")
  set(commit "${CMAKE_MATCH_1}${CMAKE_MATCH_2}")
endif()
if(commit AND NOT commit MATCHES "^[0-9A-Za-z._+-]+$")
  message(FATAL_ERROR "DRUMLIN_COMMIT is \"${commit}\": only letters, digits and ._+- may be in it")
endif()

set(text "${VERSION}")
if(commit)
  string(APPEND text " (commit ${commit})")
endif()
if(NOT ROOM)
  set(ROOM server)
endif()
string(REGEX REPLACE "/.*" "" namespace ${ROOM})
set(source "#include \"${ROOM}/version.h\"\nconst char* const drumlin::${namespace}::kVersion = \"${text}\";\n")
set(before "")
if(EXISTS ${OUT})
  file(READ ${OUT} before)
endif()
if(NOT source STREQUAL before)
  file(WRITE ${OUT} "${source}")
endif()
