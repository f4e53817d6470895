# Tests of the Node.js client (src/client/node): checks of types and style, the client's own tests, and
# the scenarios that all clients must pass.
find_program(QO_NODE node)
find_program(QO_NPM npm)
if(QO_NODE AND QO_NPM)
    execute_process(COMMAND "${QO_NODE}" --version OUTPUT_VARIABLE node_version)
    string(REGEX REPLACE "v([0-9.]+).*" "\\1" node_version "${node_version}")
endif()
# A test and the linter need 18.19. The client itself supports 18.3.
if(NOT node_version VERSION_GREATER_EQUAL 18.19)
    message(STATUS "No Node.js 18.19 or later with npm: the tests of its client are omitted")
    return()
endif()

# One of the npm packages compiles SQLite, which takes a minute with optimisation.
set(environment "QUORDER_BUILD=${PROJECT_BINARY_DIR}" "CFLAGS=-O0 -w" "CXXFLAGS=-O0 -w")
find_program(QO_CCACHE ccache)
if(QO_CCACHE)
    list(APPEND environment "CC=${QO_CCACHE} cc" "CXX=${QO_CCACHE} c++")
endif()

function(qo_node_test name)
    add_test(NAME clients/node_${name} COMMAND ${ARGN}
        WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/src/client/node")
    set_tests_properties(clients/node_${name} PROPERTIES LABELS integration COST 50
        TIMEOUT 7200 ENVIRONMENT "${environment}" FIXTURES_REQUIRED node)
endfunction()

qo_node_test(packages "${QO_NPM}" install --no-audit --no-fund)
set_tests_properties(clients/node_packages PROPERTIES FIXTURES_REQUIRED "" FIXTURES_SETUP node COST 200)
qo_node_test(check "${QO_NPM}" run check)
qo_node_test(own "${QO_NPM}" test)
qo_node_test(kills "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py"
    "${QO_NODE} test/player.js" "${QO_NODE} examples/consumer.js")
qo_node_test(consume "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/consume_test.py"
    "${QO_NODE}" test/player.js)
qo_node_test(notify "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/notify_test.py"
    "${QO_NODE}" examples/notify.js)
qo_node_test(shop "${QO_PYTHON}" "${PROJECT_SOURCE_DIR}/tests/integration/tools/shop_test.py"
    "${PROJECT_SOURCE_DIR}/cluster/examples/shop.js" "${PROJECT_SOURCE_DIR}/cluster/examples/shop.py")
qo_node_test(outdated "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/outdated_test.py"
    "${QO_NODE}" test/player.js)
qo_node_test(tls "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py" "${QO_NODE}" test/player.js)
qo_node_test(scenarios "${QO_PYTHON}" "${scenarios}" "${QO_NODE}" test/player.js)
qo_node_test(believing "${QO_PYTHON}" "${scenarios}" --believing
    "${QO_NODE}" --import ./test/believing.js test/player.js)
