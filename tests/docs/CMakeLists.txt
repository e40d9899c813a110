# The pages against the tree. Label check: tools/test --fast runs it with the static checks.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME check_docs
  COMMAND ${Python3_EXECUTABLE} tests/docs/docs_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME check_guarantees
  COMMAND ${Python3_EXECUTABLE} tests/docs/guarantees_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(check_docs check_guarantees PROPERTIES LABELS check TIMEOUT 60)
add_test(NAME check_site
  COMMAND ${Python3_EXECUTABLE} tests/docs/site_test.py WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(check_site PROPERTIES LABELS check TIMEOUT 180)
