# qo_compat_test(<name> <label> <lock> <command> ...). The tests use fixed ports, because the stored data
# contains the addresses of the nodes. Tests with the same ports have the same lock.
function(qo_compat_test name label lock)
    add_test(NAME compat/${name} COMMAND ${ARGN})
    set_tests_properties(compat/${name} PROPERTIES LABELS ${label} RESOURCE_LOCK "${lock}" COST 100
        SKIP_RETURN_CODE 77 ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

file(GLOB sets RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}/data" "${CMAKE_CURRENT_SOURCE_DIR}/data/*")
foreach(set IN LISTS sets)
    qo_compat_test(data/${set} integration compat_data
        "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/check-data" "${PROJECT_SOURCE_DIR}" ${set})
endforeach()

set(programs "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/check-programs" "${PROJECT_SOURCE_DIR}")
set(support "${PROJECT_SOURCE_DIR}/tests/support")
qo_compat_test(programs/level5 integration "" "${support}/with-node" ${programs} level5)
qo_compat_test(programs/level6 integration "" ${programs} level6)
qo_compat_test(programs/scripts integration "" "${support}/with-node" ${programs} scripts)
qo_compat_test(programs/go types "" "${support}/with-go" ${programs} go)
qo_compat_test(programs/java java maven ${programs} java)
# These copy the packages of the Node.js client, which the fixture `node` installs.
set_tests_properties(compat/programs/level5 compat/programs/scripts PROPERTIES FIXTURES_REQUIRED node)
# These run each command once, with time limits that other load would exceed.
set_tests_properties(compat/programs/level5 compat/programs/level6 PROPERTIES RUN_SERIAL TRUE)
