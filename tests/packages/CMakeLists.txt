# Tests of the ways to install Quorder, each in a new directory. To run some of them:
# tests/packages/packages_test.py [CLASS ...]
function(qo_packages_test name)
    add_test(NAME packages/${name}
        COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/packages_test.py" ${ARGN})
    set_tests_properties(packages/${name} PROPERTIES LABELS package
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

qo_packages_test(folders Client)
qo_packages_test(debian Debian)
qo_long_tests(1200 packages/debian) # It installs a whole Debian.

add_test(NAME packages/dependencies COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/dependencies_test.py")
set_tests_properties(packages/dependencies PROPERTIES LABELS package)

foreach(class Manifest Pods ApiServer)
    string(TOLOWER ${class} name)
    add_test(NAME kubernetes/${name}
        COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/kubernetes_test.py" ${class})
    set_tests_properties(kubernetes/${name} PROPERTIES LABELS kubernetes SKIP_RETURN_CODE 77
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endforeach()
