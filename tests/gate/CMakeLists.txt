# Tests of quorder-gate with real clusters, over HTTP and in a browser.
add_executable(qo_gate_pace pace.c keepalive.c)
target_link_libraries(qo_gate_pace PRIVATE qo_client qo_common Threads::Threads qo_flags)
set_target_properties(qo_gate_pace PROPERTIES OUTPUT_NAME pace)
add_executable(qo_gate_bearers bearers.c keepalive.c)
target_link_libraries(qo_gate_bearers PRIVATE qo_common qo_flags)
set_target_properties(qo_gate_bearers PROPERTIES OUTPUT_NAME bearers)

foreach(name owners markers dry_run
        jwt login access rest http feed browser support openapi many consumers customers tls webhooks
        staff deliveries requests watch stock refund)
    add_test(NAME gate/${name} COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py")
    set_tests_properties(gate/${name} PROPERTIES LABELS integration COST 50
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endforeach()
