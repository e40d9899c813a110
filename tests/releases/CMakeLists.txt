# One test for each release whose data is in data/. make.py adds releases.
if(NOT TARGET drumlin)
  return()
endif()
file(GLOB releases RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/data CONFIGURE_DEPENDS data/*)
foreach(release IN LISTS releases)
  add_test(NAME release_${release}
    COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python
      tests/releases/open_test.py -k ${release} -k Differences
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(release_${release} PROPERTIES
    LABELS "clients;round;releases;venv" TIMEOUT 300
    ENVIRONMENT "DRUMLIN_BINARY=$<TARGET_FILE:drumlin>;PYTHONDONTWRITEBYTECODE=1")
  # A first run of tools/test opens only the data of the latest release.
  if(NOT release STREQUAL 5652f0e)
    set_property(TEST release_${release} APPEND PROPERTY LABELS slow)
  endif()
endforeach()

add_test(NAME release_coding
  COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/releases/convert_test.py
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(release_coding PROPERTIES
  LABELS "clients;releases;venv" TIMEOUT 600
  ENVIRONMENT "DRUMLIN_BINARY=$<TARGET_FILE:drumlin>;PYTHONDONTWRITEBYTECODE=1")

# These first build the release from which they upgrade: parts of their own in tools/suites.py.
function(upgrade_test name part script release)
  add_test(NAME ${name}
    COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/releases/${script}_test.py ${release}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    LABELS "${part};venv" TIMEOUT 2400 PROCESSORS 2 SKIP_RETURN_CODE 77
    ENVIRONMENT "DRUMLIN_BINARY=$<TARGET_FILE:drumlin>;PYTHONDONTWRITEBYTECODE=1")
endfunction()
upgrade_test(upgrade upgrade upgrade 7975b42)
upgrade_test(upgrade-0.1.0 upgrade upgrade a875b67)
upgrade_test(upgrade-0.2.0-preview upgrade upgrade 6805764)
upgrade_test(upgrade-latest upgrade-latest upgrade 5652f0e)
upgrade_test(upgrade-answers upgrade-latest answers 5652f0e)
upgrade_test(upgrade-lost-disks upgrade-latest upgrade_lost_disks 5652f0e)
