# Tests of the Go client (src/client/go). The script with-go skips them on a host without Go. go-checks has
# the slower tests and the installation, which only `.ci/run --release` runs.

function(qo_go_test name)
    add_test(NAME clients/go_${name} COMMAND "${PROJECT_SOURCE_DIR}/tests/support/with-go" ${ARGN}
        WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/src/client/go")
    set_tests_properties(clients/go_${name} PROPERTIES LABELS integration COST 50
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR};QUORDERD=${PROJECT_BINARY_DIR}/src/server/quorderd"
        FIXTURES_REQUIRED go SKIP_RETURN_CODE 77)
endfunction()

qo_go_test(build go build -o "${PROJECT_BINARY_DIR}/go/" ./internal/player ./examples/shop)
set_tests_properties(clients/go_build PROPERTIES FIXTURES_REQUIRED "" FIXTURES_SETUP go LABELS build COST 200)
qo_go_test(own go test -count=1 -vet=off . ./internal/codec)
qo_go_test(scenarios "${QO_PYTHON}" "${scenarios}" "${PROJECT_BINARY_DIR}/go/player")
qo_go_test(shop "${QO_PYTHON}" "${PROJECT_SOURCE_DIR}/tests/integration/tools/shop_test.py"
    "${PROJECT_BINARY_DIR}/go/shop")

add_test(NAME packages/go COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/go-checks")
set_tests_properties(packages/go PROPERTIES LABELS package
    ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}" SKIP_RETURN_CODE 77)
qo_long_tests(1200 packages/go)
