# Tests of the Node.js client (src/client/node): checks of types and style, the client's own tests, and
# the scenarios that all clients must pass.
# The script with-node skips them on a host without Node.js or without npm's registry.

# One of the npm packages compiles SQLite, which takes a minute with optimisation.
set(environment "QUORDER_BUILD=${PROJECT_BINARY_DIR}" "CFLAGS=-O0 -w" "CXXFLAGS=-O0 -w")
find_program(QO_CCACHE ccache)
if(QO_CCACHE)
    list(APPEND environment "CC=${QO_CCACHE} cc" "CXX=${QO_CCACHE} c++")
endif()

function(qo_node_test name)
    add_test(NAME clients/node_${name} COMMAND "${PROJECT_SOURCE_DIR}/tests/support/with-node" ${ARGN}
        WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/src/client/node")
    set_tests_properties(clients/node_${name} PROPERTIES LABELS integration COST 50
        ENVIRONMENT "${environment}" FIXTURES_REQUIRED node SKIP_RETURN_CODE 77)
endfunction()

qo_node_test(packages "${PROJECT_SOURCE_DIR}/tests/support/npm-install")
set_tests_properties(clients/node_packages PROPERTIES FIXTURES_REQUIRED "" FIXTURES_SETUP node LABELS build COST 200)
qo_node_test(check npm run check)
set_tests_properties(clients/node_check PROPERTIES LABELS lint)
qo_node_test(own npm test)
qo_node_test(kills "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py"
    "node test/player.js" "node examples/consumer.mjs")
qo_node_test(consume "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/consume_test.py"
    node test/player.js)
qo_node_test(concurrency "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/concurrency_test.py" -k test_node)
qo_node_test(notify "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/notify_test.py"
    node examples/notify.mjs)
qo_node_test(shop "${QO_PYTHON}" "${PROJECT_SOURCE_DIR}/tests/integration/tools/shop_test.py"
    "${PROJECT_SOURCE_DIR}/cluster/examples/shop.js" "${PROJECT_SOURCE_DIR}/cluster/examples/shop.py")
qo_node_test(outdated "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/outdated_test.py"
    node test/player.js)
qo_node_test(tls "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py" node test/player.js)
qo_node_test(scenarios "${QO_PYTHON}" "${scenarios}" node test/player.js)
qo_node_test(believing "${QO_PYTHON}" "${scenarios}" --believing
    node --import ./test/believing.js test/player.js)
set_tests_properties(clients/node_believing PROPERTIES LABELS mutant)
