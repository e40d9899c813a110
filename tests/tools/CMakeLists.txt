# The static checks as tests (label check), and the tests of those checks.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME tools_test
  COMMAND ${Python3_EXECUTABLE} -m unittest discover -v -s tests/tools -t tests/tools -p "*_test.py"
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(tools_test PROPERTIES LABELS "core;tools" TIMEOUT 180)

foreach(check IN ITEMS layers determinism tidy)
  add_test(NAME check_${check}
    COMMAND ${Python3_EXECUTABLE} tools/${check}.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endforeach()
add_test(NAME check_mutants COMMAND tools/mutants --check WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME check_format COMMAND tools/format --check WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
# All that is newer is a part of tools/test --all.
add_test(NAME check_lint COMMAND tools/lint --changed WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(check_lint PROPERTIES LABELS "check;venv;slow" TIMEOUT 300 PROCESSORS 2 SKIP_RETURN_CODE 77)
set_tests_properties(check_layers check_determinism check_tidy check_mutants check_format
  PROPERTIES LABELS check TIMEOUT 180 SKIP_RETURN_CODE 77)
add_test(NAME check_workflows
  COMMAND ${Python3_EXECUTABLE} tests/tools/check_workflows.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(check_workflows PROPERTIES LABELS "check;venv;slow" TIMEOUT 60 SKIP_RETURN_CODE 77)
