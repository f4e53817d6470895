# Tests of the clients on clusters with faults. To run one by hand: QUORDER_BUILD=build/release
# tests/clients/scenarios_test.py build/release/tests/clients/player
foreach(program player pace steady)
    add_executable(qo_${program} ${program}.c)
    set_target_properties(qo_${program} PROPERTIES OUTPUT_NAME ${program})
    target_include_directories(qo_${program} PRIVATE "${PROJECT_SOURCE_DIR}/include")
    target_link_libraries(qo_${program} PRIVATE qo_flags quorder PkgConfig::JANSSON Threads::Threads)
endforeach()
target_link_libraries(qo_player PRIVATE qo_tools) # For the conversion between MessagePack and JSON.
target_sources(qo_pace PRIVATE walk.c)
target_sources(qo_steady PRIVATE walk.c)

# The example consumer, which keeps its position in the feed in SQLite.
pkg_check_modules(SQLITE IMPORTED_TARGET sqlite3)
if(SQLITE_FOUND)
    add_executable(qo_consumer "${PROJECT_SOURCE_DIR}/src/client/examples/consumer.c")
    set_target_properties(qo_consumer PROPERTIES OUTPUT_NAME consumer)
    target_include_directories(qo_consumer PRIVATE "${PROJECT_SOURCE_DIR}/include")
    target_link_libraries(qo_consumer PRIVATE qo_flags quorder PkgConfig::SQLITE)
endif()

# player.c, built with a deliberately faulty client library that treats every refusal as final. A
# scenario must detect this fault.
get_target_property(client_sources qo_client SOURCES)
list(TRANSFORM client_sources PREPEND "${PROJECT_SOURCE_DIR}/src/client/")
add_executable(qo_believing_player EXCLUDE_FROM_ALL player.c ${client_sources})
add_dependencies(mutants qo_believing_player)
set_target_properties(qo_believing_player PROPERTIES OUTPUT_NAME believing_player)
target_compile_definitions(qo_believing_player PRIVATE QO_MUTANT_BELIEVE_REFUSALS)
target_include_directories(qo_believing_player PRIVATE "${PROJECT_SOURCE_DIR}/include"
    "${PROJECT_SOURCE_DIR}/src/client")
target_link_libraries(qo_believing_player PRIVATE qo_flags qo_tools qo_tls qo_wire qo_common
    PkgConfig::JANSSON Threads::Threads)

function(qo_client_test name)
    add_test(NAME clients/${name} COMMAND "${QO_PYTHON}" ${ARGN})
    set_tests_properties(clients/${name} PROPERTIES LABELS integration COST 50
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

# These tests need no cluster, and take a few seconds.
foreach(name core dial blocking)
    add_test(NAME clients/${name}
        COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py")
    set_tests_properties(clients/${name} PROPERTIES LABELS unit)
endforeach()

set(scenarios "${CMAKE_CURRENT_SOURCE_DIR}/scenarios_test.py")
set(player_py "${CMAKE_CURRENT_SOURCE_DIR}/player.py")
qo_client_test(concurrency "${CMAKE_CURRENT_SOURCE_DIR}/concurrency_test.py" -k python -k consumer_run)
qo_client_test(scenarios_c "${scenarios}" $<TARGET_FILE:qo_player>)
qo_client_test(believing_c "${scenarios}" --believing $<TARGET_FILE:qo_believing_player>)
qo_client_test(scenarios_py "${scenarios}" "${player_py}")
qo_client_test(believing_py "${scenarios}" --believing "${player_py}" --believe-refusals)
qo_client_test(outdated_c "${CMAKE_CURRENT_SOURCE_DIR}/outdated_test.py" $<TARGET_FILE:qo_player>)
qo_client_test(outdated_py "${CMAKE_CURRENT_SOURCE_DIR}/outdated_test.py" "${player_py}")
qo_client_test(tls_c "${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py" $<TARGET_FILE:qo_player>)
qo_client_test(tls_py "${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py" "${player_py}")
qo_client_test(transfer "${CMAKE_CURRENT_SOURCE_DIR}/transfer_test.py" $<TARGET_FILE:qo_steady>)
qo_client_test(members "${CMAKE_CURRENT_SOURCE_DIR}/members_test.py" $<TARGET_FILE:qo_steady>)
qo_client_test(consume_c "${CMAKE_CURRENT_SOURCE_DIR}/consume_test.py" --no-operations
    $<TARGET_FILE:qo_player>)
qo_client_test(consume_py "${CMAKE_CURRENT_SOURCE_DIR}/consume_test.py" "${player_py}")
qo_client_test(notify_py "${CMAKE_CURRENT_SOURCE_DIR}/notify_test.py" "${QO_PYTHON}"
    "${PROJECT_SOURCE_DIR}/src/client/python/examples/notify.py")
foreach(name package kills rules library managing testing)
    qo_client_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py")
endforeach()
set_tests_properties(clients/package PROPERTIES LABELS package)
set_tests_properties(clients/believing_c PROPERTIES LABELS "mutant;QO_MUTANT_BELIEVE_REFUSALS")
set_tests_properties(clients/believing_py PROPERTIES LABELS mutant)

if(SQLITE_FOUND)
    qo_client_test(kills_c "${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py" $<TARGET_FILE:qo_player>
        $<TARGET_FILE:qo_consumer>)
else()
    add_test(NAME clients/kills_c COMMAND sh -c "echo 'this test needs SQLite'; exit 77")
    set_tests_properties(clients/kills_c PROPERTIES LABELS integration SKIP_RETURN_CODE 77)
endif()

include(go.cmake)
include(node.cmake)
include(java.cmake)
