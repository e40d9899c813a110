# The package, the tar archive and the container image at work on small machines of their own. Label package. They need
# root, for chroot, and build/venv, which tools/venv makes; an ordinary user gets them skipped with the command to run.
if(NOT TARGET drumlin)
  return()
endif()
set(dist ${PROJECT_SOURCE_DIR}/build/package/dist)
# Builds in build/package, which takes about twenty minutes on two processors.
add_test(NAME package_build COMMAND tools/package --out ${dist} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME package_build_image COMMAND tools/image --out ${dist}/drumlin.oci.tar WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(package_build PROPERTIES FIXTURES_SETUP packages TIMEOUT 1800)
set_tests_properties(package_build_image PROPERTIES FIXTURES_SETUP image TIMEOUT 1800 DEPENDS package_build)
foreach(name IN ITEMS deb image cluster libraries lessons)
  add_test(NAME package_${name}
    COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/packaging/${name}_test.py
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(package_${name} PROPERTIES FIXTURES_REQUIRED "packages;image" TIMEOUT 600 SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endforeach()
set_tests_properties(package_build package_build_image package_deb package_image package_cluster package_libraries
  package_lessons PROPERTIES LABELS "package;venv" RUN_SERIAL ON)
# Needs neither root nor the image.
add_test(NAME package_helm
  COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/packaging/helm_test.py
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(package_helm PROPERTIES LABELS "package;kubernetes;venv" TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)

# The chart under Kubernetes' own controllers: two parts of tools/suites.py. They need namespaces, but not the image.
add_test(NAME kubernetes_programs COMMAND tools/venv --kubernetes WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(kubernetes_programs PROPERTIES LABELS "kubernetes;kubernetes-upgrade;venv" FIXTURES_SETUP kubernetes
  TIMEOUT 900)
foreach(name IN ITEMS production chart_upgrade ipv6 memory)
  add_test(NAME kubernetes_${name}
    COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/packaging/kubernetes/${name}_test.py
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(kubernetes_${name} PROPERTIES LABELS "kubernetes;venv" FIXTURES_REQUIRED kubernetes TIMEOUT 1200
    SKIP_RETURN_CODE 77 ENVIRONMENT "DRUMLIN_BINARY=$<TARGET_FILE:drumlin>;PYTHONDONTWRITEBYTECODE=1")
endforeach()
set_tests_properties(kubernetes_chart_upgrade PROPERTIES LABELS "kubernetes-upgrade;venv")
# Each may install helm.
set_tests_properties(package_helm package_cluster kubernetes_programs PROPERTIES RESOURCE_LOCK helm)
