# Tests of the ways to install Quorder, each in a new directory. To run some of them:
# tests/packages/packages_test.py [CLASS ...]
function(qo_packages_test name)
    add_test(NAME packages/${name}
        COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/packages_test.py" ${ARGN})
    set_tests_properties(packages/${name} PROPERTIES LABELS integration PROCESSORS 2 COST 60 TIMEOUT 7200
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

qo_packages_test(folders Client Kubernetes)
qo_packages_test(debian Debian)
# This test installs a whole Debian, which takes minutes.
set_tests_properties(packages/debian PROPERTIES LABELS "integration;long")

add_test(NAME packages/dependencies COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/dependencies_test.py")
set_tests_properties(packages/dependencies PROPERTIES LABELS integration TIMEOUT 1800)
