# These tests run one at a time. They use fixed ports, because the stored data contains the
# addresses of the nodes.
set(prefix_programs "${PROJECT_SOURCE_DIR}/tests/support/with-node")
foreach(name data programs)
    add_test(NAME compat/${name}
        COMMAND ${prefix_${name}} "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/check-${name}"
            "${PROJECT_SOURCE_DIR}")
    set_tests_properties(compat/${name} PROPERTIES LABELS integration RESOURCE_LOCK compat COST 100
        TIMEOUT 1800 ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endforeach()
# compat/programs copies the packages of the Node.js client, which the fixture `node` installs. The
# test runs alone, because it runs each command once, with time limits that other load would exceed.
set_tests_properties(compat/programs PROPERTIES FIXTURES_REQUIRED node RUN_SERIAL TRUE
    SKIP_RETURN_CODE 77)
