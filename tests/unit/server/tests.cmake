qo_unit_test(server/address)
qo_unit_test(server/clean_delay)
qo_unit_test(server/http)
qo_unit_test(server/join_role)
qo_unit_test(server/metrics LINKS PkgConfig::UV qo_wire)
qo_unit_test(server/msgids)
qo_unit_test(server/secret)

# Tests that use struct node need the libraries of all its parts.
set(node PkgConfig::UV qo_tls qo_engine qo_consensus qo_store qo_machine qo_wire qo_apply Threads::Threads)
qo_unit_test(server/audit LINKS ${node})
qo_unit_test(server/config LINKS ${node})
qo_unit_test(server/encrypted LINKS ${node})
qo_unit_test(server/execute LINKS qo_backup ${node})
qo_unit_test(server/health LINKS ${node})
qo_unit_test(server/losses LINKS PkgConfig::JANSSON ${node})
qo_unit_test(server/own_address LINKS ${node})
target_include_directories(server_own_address_test PRIVATE "${PROJECT_SOURCE_DIR}/src/consensus"
    "${PROJECT_SOURCE_DIR}/src/consensus/links/include")
qo_unit_test(server/readers LINKS ${node})
target_link_options(server_readers_test PRIVATE "-Wl,--wrap=engine_enter")
qo_unit_test(server/reads LINKS ${node})
qo_unit_test(server/resource_sums LINKS ${node})
qo_unit_test(server/restore_history LINKS qo_backup qo_consumers ${node})
qo_unit_test(server/sessions LINKS ${node})
qo_unit_test(server/state_ages LINKS ${node})

# The test replaces connections.
qo_unit_test(server/wait LINKS ${node})
foreach(function session_waits_for request_awaited request_release)
    target_link_options(server_wait_test PRIVATE "-Wl,--wrap=${function}")
endforeach()

# The test replaces connections and requests.
qo_unit_test(server/backups LINKS qo_rebuild ${node})
foreach(function consensus_host node_is_lost session_exists request_awaited request_release
        request_refuse request_refuse_for_now request_result_begin request_finish request_answer)
    target_link_options(server_backups_test PRIVATE "-Wl,--wrap=${function}")
endforeach()
qo_unit_test(server/budget LINKS ${node})
qo_unit_test(server/memory LINKS PkgConfig::UV)
target_link_options(server_memory_test PRIVATE
    -Wl,--wrap=uv_get_total_memory,--wrap=fopen)
