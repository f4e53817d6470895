# Tests of the description of the protocol, and of the files that tools/generator writes.
add_test(NAME reference COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/reference_test.py")
set_tests_properties(reference PROPERTIES LABELS integration
    ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")

add_test(NAME reference/operations COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/operations_test.py")
set_tests_properties(reference/operations PROPERTIES LABELS integration
    ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
