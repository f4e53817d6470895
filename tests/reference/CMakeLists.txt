# The generator of the protocol's reference, and its test. See README.md.
add_executable(qo_wire_tables tables.c)
set_target_properties(qo_wire_tables PROPERTIES OUTPUT_NAME tables)
target_link_libraries(qo_wire_tables PRIVATE qo_flags qo_wire qo_common PkgConfig::JANSSON)

add_test(NAME reference COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/reference_test.py")
set_tests_properties(reference PROPERTIES LABELS integration
    ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")

add_test(NAME reference/operations COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/operations_test.py")
set_tests_properties(reference/operations PROPERTIES LABELS integration
    ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
