# Tests of `quorderctl machine generate`. Those with the label `types` run compilers, and only in
# `.ci/run --release`.
function(qo_generate_test name label fixture)
    add_test(NAME generate/${name} COMMAND ${ARGN})
    set_tests_properties(generate/${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}" FIXTURES_REQUIRED "${fixture}")
endfunction()

set(languages "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/languages_test.py")
set(support "${PROJECT_SOURCE_DIR}/tests/support")
qo_generate_test(command integration "" "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/command_test.py")
qo_generate_test(go types "" "${support}/with-go" ${languages} Go)
qo_generate_test(java types java ${languages} Java)
qo_generate_test(python types "" ${languages} Python)
qo_generate_test(typescript types node "${support}/with-node" ${languages} TypeScript)
