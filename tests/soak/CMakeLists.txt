if(NOT TARGET drumlin)
  return()
endif()
function(soak_test name label seconds)
  add_test(NAME ${name}
    COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/soak/soak_test.py --seconds ${seconds}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  math(EXPR timeout "${seconds} + 900")
  set_tests_properties(${name} PROPERTIES LABELS "${label};venv" TIMEOUT ${timeout} SKIP_RETURN_CODE 77
    ENVIRONMENT "DRUMLIN_BINARY=$<TARGET_FILE:drumlin>;PYTHONDONTWRITEBYTECODE=1")
endfunction()
soak_test(soak_short clients 60)
soak_test(soak_hour soak 3600)
